// Retention as servers run it: the flags, tokens, sinks, and replicas of an older release.

#include "api/identity/ed25519.h"
#include "tests/control_plane/clocks.h"
#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/export/receiver.h"
#include "tests/control_plane/retention/fixture.h"
#include "tests/support/exposition.h"
#include "tests/support/logs.h"

namespace plane {
namespace {

double RetentionMetric(const Replica& replica, const std::string& name, const std::string& label,
                       const std::string& value) {
  return Must(support::Exposition::Parse(replica.Get("/metrics").body))
      .Value("halo_retention_" + name, {{label, value}})
      .value();
}

class RetentionServedTest : public RetentionPlane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    flags["retention-interval"] = "100ms";
  }
};
ON_STORES(RetentionServedTest, "Files");

TEST_P(RetentionServedTest, ARemovedDevicesTokenStaysRefusedAndASignedCutVerifies) {
  flags["audit-signing-key-file"] = Write("audit.pem", PrivateKeyPem("audit"));
  flags["audit-checkpoint-interval"] = "100ms";
  flags["retention-devices"] = "1d";
  flags["retention-audit"] = "720h";
  Write("audit.pub", Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("audit"))).PublicPem());
  Start(ClockOffBy("-40d"));
  const Device revoked = Enroll();
  const Device live = Enroll();
  ASSERT_EQ(SendReport(a(), revoked.token).Said(), "204");
  ASSERT_EQ(Revoke(a(), revoked.id).Said(), "204");

  Start(ConfirmedClock({}));
  ASSERT_TRUE(
      Eventually([&] { return RetentionMetric(a(), "removed_total", "kind", "audit") > 0; }));
  EXPECT_EQ(RetentionMetric(a(), "removed_total", "kind", "devices"), 1);
  for (const bool has_restarted : {false, true}) {
    if (has_restarted) {
      flags.erase("retention-devices");
      Start();
    }
    EXPECT_EQ(a().Get("/api/v1/devices/" + revoked.id).Said(), "404 device not found");
    EXPECT_EQ(AskRing(a(), revoked.token).Said(), "401 unauthorized");
    EXPECT_EQ(SendReport(a(), revoked.token).Said(), "401 unauthorized");
    EXPECT_THAT(a().Get("/api/v1/fleet").body, Not(HasSubstr(revoked.id)));
    EXPECT_EQ(AskRing(a(), live.token).Said(), "200");
    EXPECT_EQ(a().Get("/api/v1/audit").At("/verified"), "true");
  }
  EXPECT_THAT(Shell("halo audit verify $STORE --public-key-file audit.pub"),
              testing::AllOf(testing::StartsWith("0 "), HasSubstr("cut the chain through")));
}

TEST_P(RetentionServedTest, AnAgeThatIsTooShortIsRefused) {
  for (const auto& [flag, least] : {std::pair{"devices=59m", "1h"},
                                    {"fleet-reports=soon", "1h"},
                                    {"requests=-1d", "1h"},
                                    {"audit=29d", "720h"}}) {
    EXPECT_THAT(Shell(std::string("server serve $STORE --listen 127.0.0.1:0 --retention-") + flag),
                testing::AllOf(testing::StartsWith("2 "),
                               HasSubstr(std::string("must be an age of at least ") + least)));
  }
}

class RetentionReplicasTest : public RetentionServedTest {
 protected:
  void UseSink(const std::string& name, const Receiver& receiver) {
    flags["audit-config"] =
        Write("audit.json", R"({"export":{"pollIntervalSeconds":1,"sinks":[{"name":")" + name +
                                R"(","type":"webhook","url":")" + receiver.url() + "\"}]}}");
  }
  bool Delivers(int seq) {
    return Eventually([&] {
      return a().Get("/api/v1/audit/sinks").At("/sinks/0/cursor/seq") == std::to_string(seq);
    });
  }
};
ON_STORES(RetentionReplicasTest, "Postgres");

TEST_P(RetentionReplicasTest, TheCutWaitsForTheSinkOfAnotherReplica) {
  api::RetentionOptions options{.audit = kRetentionMonth};
  flags.clear();
  portal.clear();
  Open();
  AppendAged(4, kRetentionOverdue);
  Receiver slow;
  slow.Hold(true);
  UseSink("slow", slow);
  Start();
  ASSERT_TRUE(Eventually([&] { return !slow.requests().empty(); }));
  Must(Sweep(options));
  ASSERT_EQ(FirstKept(), 1U);

  slow.Hold(false);
  ASSERT_TRUE(Delivers(4));
  Must(a().server->Stop());
  a().server.reset();
  AppendAged(3, kRetentionOverdue);
  AppendAged(1, {});
  Must(Sweep(options));
  EXPECT_EQ(FirstKept(), 5U);
  options.retired_sinks = {"slow"};
  Must(Sweep(options));
  EXPECT_EQ(FirstKept(), 8U);

  // A sink that comes back learns what it has missed, and a new one starts at the oldest entry.
  Start();
  EXPECT_TRUE(Eventually([&] {
    return a()
        .Get("/api/v1/audit/sinks")
        .At("/sinks/0/lastError")
        .starts_with("retention has cut the log through seq 7");
  }));
  const Receiver fresh;
  UseSink("fresh", fresh);
  Start();
  ASSERT_TRUE(Delivers(10));
  EXPECT_THAT(fresh.Bodies(), testing::StartsWith(R"([{"seq":8,)"));
}

TEST_P(RetentionReplicasTest, DropsItsPlanWhenTheStoreIsRestored) {
  support::ExpectErrorLogs();
  Open();
  AppendAged(4, kRetentionOverdue);
  AuditNow();
  int calls = 0;
  // The sweep asks before each of its two reads, and then before it records the cut.
  const auto restore_after_plan = [&] {
    if (++calls == 3) {
      Must(support::Sql(store->owner_url(), "delete from halo_journal"));
      EXPECT_TRUE(Eventually([&] {
        const engine::StreamView audit = replica().audit().Last()->streams.front();
        return audit.position == engine::Position::kBeforeFirst && audit.health.ok();
      }));
      AppendAged(5, {});
      AuditNow();
    }
    return true;
  };
  api::RetentionSweep sweep(replica(), {.audit = kRetentionMonth});
  EXPECT_THAT(sweep.Run(restore_after_plan).ToString(), HasSubstr("changed during the sweep"));
  EXPECT_EQ(FirstKept(), 1U);
}

}  // namespace
}  // namespace plane
