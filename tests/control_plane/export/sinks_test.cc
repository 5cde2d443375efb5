#include "api/control/audit/export/chain.h"
#include "api/http_client/uplink.h"
#include "engine/sqlite/backend.h"
#include "projections/all.h"
#include "tests/control_plane/export/fixture.h"

namespace plane {
namespace {

std::string SeqsAt(const Receiver& receiver) {
  std::string seqs;
  for (const api::RequestPtr& request : receiver.requests()) {
    const api::JsonValue body = api::ParseJson(request->body()).value.value();
    EXPECT_LE(body.as_array().size(), 3U);
    for (const api::JsonValue& entry : body.as_array()) {
      seqs += api::CanonicalJson(entry.at("seq"));
    }
  }
  return seqs;
}

bool IsAsked(const Receiver& receiver) {
  return Eventually([&] { return !receiver.requests().empty(); });
}

class SinkTest : public ExportPlane {
 protected:
  // Entries that precede the sink spare the test a poll interval.
  void Fill(int count) {
    Start();
    Act(count);
    Must(a().server->Stop());
  }

  double Forwarded(const std::string& name) {
    return Metric(a(), "halo_server_audit_forward_" + name, "sink", "siem");
  }
};
ON_BOTH_STORES(SinkTest);

TEST_P(SinkTest, C39TwoReplicasDeliverEachEntryOnceAndInOrder) {
  const Receiver receiver(tls);
  AddSink("siem", {{"url", receiver.url()}});
  StartTwo();
  Act(7);
  ASSERT_TRUE(Reaches(7));
  const auto leads = [this](Replica& replica) {
    return Metric(replica, "halo_leader", "lease", "audit-export-siem");
  };
  EXPECT_EQ(leads(a()) + (GetParam() == "Files" ? 0 : leads(b())), 1);
  EXPECT_EQ(SeqsAt(receiver), "1234567");
  EXPECT_EQ(Shown("/total"), "7") << "Saving a cursor is not audited.";
  EXPECT_EQ(Shown("/sinks/0/cursor/hash"), a().Get("/api/v1/audit").At("/head"));
  EXPECT_NE(Shown("/sinks/0/lastSuccess"), "<absent>");
}

TEST_P(SinkTest, GV22AFailedBatchIsSentAgainAndHoldsUpNoOtherSink) {
  Fill(2);
  Receiver failing(tls);
  const Receiver healthy(tls);
  failing.AnswerWith({500, 302, 200});
  failing.Hold(true);
  AddSink("siem", {{"url", failing.url()}, {"timeoutSeconds", 600}});
  AddSink("other", {{"url", healthy.url()}});
  Start();
  ASSERT_TRUE(IsAsked(failing) && Reaches(2, 1));
  Act(1);
  EXPECT_EQ(Shown("/sinks/0/lag"), "3");
  EXPECT_EQ(Forwarded("lag_entries"), 3);
  EXPECT_EQ(Forwarded("last_success_timestamp_seconds"), 0);
  failing.Hold(false);
  ASSERT_TRUE(Reaches(3));
  EXPECT_EQ(SeqsAt(failing), "1212123");
  EXPECT_EQ(Shown("/sinks/0/lastError"), "<absent>");
  EXPECT_EQ(Forwarded("failed_total"), 2);
  EXPECT_EQ(Forwarded("sent_total"), 3);
  EXPECT_GT(Forwarded("last_success_timestamp_seconds"), 0);
}

TEST_P(SinkTest, GV23TheHashAndTheSignatureRecompute) {
  Fill(1);
  const Receiver receiver(tls);
  const api::JsonObject header = {{"file", Write("key", "Bearer k\r\n")}};
  AddSink("siem", {{"url", receiver.url()},
                   {"hmacSecret", api::JsonObject{{"env", "HALO_SIEM_SECRET"}}},
                   {"headers", api::JsonObject{{"Authorization", header}}}});
  Start({"HALO_SIEM_SECRET=hunter2"});
  ASSERT_TRUE(Reaches(1));
  const auto sent = [&receiver](const char* name) {
    return std::string(receiver.requests().at(0)->Header(name).value());
  };
  EXPECT_EQ(sent("Authorization"), "Bearer k");
  EXPECT_EQ(sent("Content-Type"), "application/json");
  const std::string body = receiver.Bodies();
  Write("signed", sent("X-Halo-Timestamp") + "." + body);
  EXPECT_EQ(sent("X-Halo-Signature"),
            "sha256=" + Shell("openssl sha256 -r -hmac hunter2 signed").substr(2, 64));
  const std::size_t hash = body.size() - 67;
  Write("hashed", body.substr(1, hash - 1) + "\"}");
  EXPECT_EQ(Shell("sha256sum hashed").substr(2, 64), body.substr(hash, 64));
}

class SharedSinkTest : public SinkTest {};
ON_STORES(SharedSinkTest, "Postgres");

TEST_P(SharedSinkTest, AnEditedEntryStopsTheSinkUntilItIsRepaired) {
  Fill(6);
  Receiver receiver(tls);
  receiver.Hold(true);
  AddSink("siem", {{"url", receiver.url()}, {"timeoutSeconds", 600}});
  StartTwo();
  EditEntry(5, "exp-", "EXP-");
  receiver.Hold(false);
  ASSERT_TRUE(Eventually([&] { return Shown("/sinks/0/lastError") != "<absent>"; }));
  ASSERT_THAT(Shown("/sinks/0/lastError"), HasSubstr("audit entry 5"));
  EXPECT_EQ(SeqsAt(receiver), "1234");
  EditEntry(5, "EXP-", "exp-");
  ASSERT_TRUE(Reaches(6));
  EXPECT_EQ(SeqsAt(receiver), "123456");
}

TEST_P(SharedSinkTest, AnotherReplicaRepeatsTheBatchOfAKilledLeader) {
  Fill(5);
  Receiver receiver(tls);
  receiver.Hold(true);
  AddSink("siem", {{"url", receiver.url()}, {"timeoutSeconds", 600}});
  flags["lease-ttl"] = "2s";
  Start();
  ASSERT_TRUE(IsAsked(receiver));
  a() = StartAnother();
  receiver.Hold(false);
  ASSERT_TRUE(Reaches(5));
  // A loaded machine can lose so short a lease more than once.
  EXPECT_THAT(SeqsAt(receiver), testing::MatchesRegex("123(123)+(45)+"));
}

class LocalSinkTest : public SinkTest {};
ON_STORES(LocalSinkTest, "Files");

TEST_P(LocalSinkTest, AHangingSinkDoesNotBlockShutdownAndCursorsSurviveIt) {
  Fill(2);
  Receiver hanging(tls);
  const Receiver healthy(tls);
  hanging.Hold(true);
  AddSink("siem", {{"url", hanging.url()}, {"timeoutSeconds", 600}});
  AddSink("other", {{"url", healthy.url()}});
  Start();
  ASSERT_TRUE(IsAsked(hanging) && Reaches(2, 1));
  Must(a().server->Stop());
  hanging.Hold(false);
  Start();
  ASSERT_TRUE(Reaches(2));
  EXPECT_EQ(SeqsAt(hanging), "1212");
  EXPECT_EQ(SeqsAt(healthy), "12");
}

TEST_P(LocalSinkTest, AnUntrustedReceiverGetsNothingAndItsErrorIsStoredOnce) {
  Fill(1);
  const Receiver receiver(tls);
  AddSink("siem", {{"url", receiver.url()}, {"caFile", ""}});
  Start();
  ASSERT_TRUE(Eventually([&] { return Forwarded("failed_total") >= 2; }));
  EXPECT_EQ(receiver.Bodies(), "");
  EXPECT_THAT(Shown("/sinks/0/lastError"), HasSubstr("certificate"));
  EXPECT_THAT(Shown("") + a().server->process().Stderr(), Not(HasSubstr("hunter2")));
  // The other record is the sink's first cursor.
  EXPECT_EQ(Shell("halo journal cat $STORE --stream documents | wc -l"), "0 2\n");
}

TEST_P(LocalSinkTest, AnUplinkTimesOutCanBeCancelledAndRecovers) {
  Receiver receiver(tls);
  receiver.Hold(true);
  bool is_wanted = true;
  api::Uplink uplink("", "", [&is_wanted] { return is_wanted; });
  const auto post = [&](int timeout_ms) {
    return uplink.Post({.url = receiver.url(),
                        .ca_file = tls.cert_file,
                        .timeout = std::chrono::milliseconds(timeout_ms),
                        .body = "[]"});
  };
  EXPECT_THAT(post(50).status().ToString(), HasSubstr("Timeout"));
  is_wanted = false;
  EXPECT_TRUE(absl::IsCancelled(post(10'000).status()));
  is_wanted = true;
  receiver.Hold(false);
  EXPECT_EQ(Must(post(30'000)), 200);
}

TEST_P(LocalSinkTest, ACursorThatIsNotPartOfTheLogIsRefused) {
  Fill(2);
  const auto opened = Must(engine::file::OpenReadOnly(store->data_dir()));
  engine::Follower audit(projections::AuditProjections());
  ASSERT_TRUE(audit.Replay(opened->journal(), std::nullopt, engine::Deadline::Infinite()).ok());
  const auto refusal = [&](std::uint64_t seq) {
    return api::ReadChainAfter({seq, "ab"}, 9, *audit.view(), opened->journal())
        .status()
        .ToString();
  };
  EXPECT_THAT(refusal(1), HasSubstr("does not link"));
  EXPECT_THAT(refusal(2), HasSubstr("does not match the log"));
  EXPECT_THAT(refusal(3), HasSubstr("is ahead of the log"));
}

}  // namespace
}  // namespace plane
