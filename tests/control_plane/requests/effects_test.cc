// Effects under failures and crashes.

#include "projections/people/effects.h"

#include <atomic>
#include <cstdlib>

#include "tests/control_plane/requests/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/poll.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

constexpr char kOnlyFiled[] = "pending request.create";
constexpr char kUnderWay[] = "pending pending request.create";
constexpr char kGranted[] = "approved done request.create request.approve";

// Calls `crashes_at` with rising points until the work ends before its point. Each crash costs a
// restart, so it takes one point in `stride` unless HALO_TEST_EVERY_CRASH is set.
void ForCrashPoints(int stride, const std::function<bool(int point, int round)>& crashes_at) {
  stride = std::getenv("HALO_TEST_EVERY_CRASH") == nullptr ? stride : 1;
  const int first = static_cast<int>(support::SeededRandom().Below(stride));
  int crashes = 0;
  while (crashes_at(first + crashes * stride, crashes + 1) && !testing::Test::HasFailure()) {
    ++crashes;
  }
  EXPECT_GE(crashes, 1);
  std::cout << crashes << " crashes\n";
}

TEST(EffectScheduleTest, TheWaitDoublesFrom15SecondsTo15Minutes) {
  projections::RequestedEffect effect;
  std::string waits;
  for (const unsigned attempts : {1, 2, 6, 7, 100}) {
    effect.attempts = attempts;
    effect.ScheduleRetry({});
    waits += std::to_string(effect.retry_at.micros / 1'000'000) + " ";
  }
  EXPECT_EQ(waits, "15 30 480 900 900 ");
}

class EffectTest : public RequestsPlane {
 protected:
  void Restart(const std::vector<std::string>& env = {}) {
    a() = {};
    a() = StartWriter("a", env);
  }

  // The approval was interrupted, and it is the one that gets pull request `number`.
  void ExpectRetryFinishes(const std::string& id, int number) {
    const std::string story = Story(a(), id);
    EXPECT_TRUE(story == kOnlyFiled || story == kUnderWay || story == kGranted) << story;
    EXPECT_LE(forge->PullRequests(), story == kOnlyFiled ? number - 1 : number);
    EXPECT_EQ(Decide(a(), id).Said(), story == kGranted ? "409 request is approved" : "200");
    EXPECT_EQ(Story(a(), id), kGranted);
    EXPECT_EQ(forge->PullRequests(), number);
    EXPECT_EQ(a().Get("/api/v1/requests?limit=1").At("/0/prURL"), Forge::UrlOf(number));
  }
};
ON_STORES(EffectTest, "Files");

TEST_P(EffectTest, ARetryFinishesAnApprovalUnlessItWasDeniedOrIsADayOld) {
  Restart();
  const auto fail = [&](const std::string& user) {
    forge->BeforeGh("exit 1");
    std::string id = Ask(a(), user).At("/id");
    EXPECT_EQ(Decide(a(), id).status, 502);
    return id;
  };
  const auto expect_later = [&](const char* offset, const std::string& id, const char* story) {
    a() = {};
    forge->BeforeGh("");
    Restart(ClockOffBy(offset));
    EXPECT_TRUE(Eventually([&] { return Story(a(), id) == story; })) << Story(a(), id);
    EXPECT_EQ(forge->PullRequests(), 1);
  };
  const std::string denied = fail("dan@example.com");
  EXPECT_EQ(Decide(a(), denied, "deny").status, 200);
  ASSERT_EQ(Story(a(), denied), "denied abandoned request.create request.deny");
  expect_later("+1h", fail(kAlice), kGranted);
  EXPECT_EQ(a().Get("/api/v1/audit?limit=1").At("/entries/0/actor"), kCarol);
  expect_later("+26h", fail("erin@example.com"), "pending abandoned request.create");
}

TEST_P(EffectTest, ARepeatedProposalGetsThePullRequestThatARetryOpened) {
  const auto propose = [&] {
    return a().Post("/api/v1/experiments/opus-canary/status", R"({"status":"paused"})");
  };
  Restart();
  forge->BeforeGh("exit 1");
  EXPECT_EQ(propose().status, 502);
  forge->BeforeGh("");
  Restart(ClockOffBy("+1h"));
  EXPECT_TRUE(
      Eventually([&] { return a().Get("/api/v1/effects").At("/effects/0/state") == "done"; }));
  Restart();
  EXPECT_EQ(propose().At("/prURL"), Forge::UrlOf(1));
}

TEST_P(EffectTest, SixteenCallsWaitForTheCloneAndOtherDecisionsPassThem) {
  Restart();
  HoldGh();
  const auto user = [](int i) { return std::to_string(i) + "@example.com"; };
  const auto call = [&](int i) {
    const int status = Decide(a(), Ask(a(), user(i)).At("/id")).status;
    if (status == 503) {
      const auto model = [&](int n) { return Ask(a(), user(n), "model", "large").At("/id"); };
      EXPECT_EQ(AtOnce(40, [&](int n) { return Decide(a(), model(n)).status; }), "200x40");
      const std::string id = model(0);
      EXPECT_EQ(AtOnce(50, [&](int) { return Decide(a(), id).status; }), "200x1 409x49");
      AwaitGh();
      // The waiting calls fail quickly without a clone.
      forge->Run("mv a gone");
      ReleaseGh();
    }
    return status;
  };
  EXPECT_EQ(AtOnce(18, call), "200x1 502x16 503x1");
}

TEST_P(EffectTest, GhEndsWithTheServer) {
  for (const bool is_killed : {false, true}) {
    Restart({"HYPERFLEET_HEALTH_SHUTDOWN_TIMEOUT=1s"});
    const std::string id = Ask(a(), is_killed ? kAlice : "dan@example.com").At("/id");
    HoldGh();
    const engine::Thread caller("caller",
                                [&] { AtOnce(1, [&](int) { return Decide(a(), id).status; }); });
    AwaitGh();
    is_killed ? a().server->Kill() : Must(a().server->Stop());
    EXPECT_TRUE(
        Eventually([&] { return forge->Run("ls -d /proc/$(cat held)/cwd/ || :").empty(); }));
    forge->Run("rm held");
  }
}

TEST_P(EffectTest, ACrashAtAnyCallOfGitOrGhEndsWithOnePullRequest) {
  forge->Clone("a");
  // Each call counts the file `fuse` down, and at zero it kills the server, which is its parent.
  Write("forge/countdown",
        "read -r left < \"$FORGE/fuse\"; echo $((left - 1)) > \"$FORGE/fuse\"\n"
        "if [ $left = 0 ]; then kill -9 $PPID; exit 1; fi\n");
  forge->BeforeGh(". ./countdown");
  forge->Run(R"(real=$(command -v git)
      printf '#!/bin/sh\n. "$FORGE/countdown"\nexec %s "$@"\n' "$real" > bin/git
      chmod +x bin/git)");
  const std::vector<std::string> env = {"FORGE=" + PathOf("forge")};
  Restart(env);
  ForCrashPoints(4, [&](int point, int round) {
    const std::string id = Ask(a(), std::to_string(round) + "@example.com").At("/id");
    Write("forge/fuse", std::to_string(point) + "\n");
    if (AtOnce(1, [&](int) { return Decide(a(), id).status; }) == "200x1") {
      return false;
    }
    Restart(env);
    ExpectRetryFinishes(id, round);
    return true;
  });
}

class EffectStoreTest : public EffectTest {
 protected:
  void StartBehindProxy() {
    const support::PostgresCluster& cluster = support::SharedCluster();
    proxy = Must(support::FaultProxy::Start(cluster.socket_directory(), cluster.port()));
    Write("url", proxy->Through(store->url()));
    Restart();
  }

  // Kills the server after that many statements, and starts another. Returns false if `call` got
  // `status` before.
  bool Crashes(int statements, const std::string& status, const std::function<int(int)>& call) {
    proxy->StopAfter(statements);
    std::atomic<bool> has_ended = false;
    std::string result;
    engine::Thread caller("caller", [&] {
      result = AtOnce(1, call);
      has_ended = true;
    });
    EXPECT_TRUE(support::WaitFor([&] { return has_ended || proxy->HasStopped(); },
                                 engine::Deadline::Infinite(), std::chrono::milliseconds(2)));
    a().server->Kill();
    caller.Join();
    proxy->CutAll();
    Restart();
    // This takes the journal's lock, so the dead server's transaction has ended afterwards.
    EXPECT_EQ(Decide(a(), "unknown").status, 404);
    EXPECT_TRUE(result == "-1x1" || result == status + "x1") << result;
    return result == "-1x1";
  }

  void Sql(const std::string& statement) { Must(support::Sql(store->owner_url(), statement)); }

  std::unique_ptr<support::FaultProxy> proxy;
};
ON_STORES(EffectStoreTest, "Postgres");

TEST_P(EffectStoreTest, ACrashAtAnyStatementOfARequestLeavesNoHalf) {
  StartBehindProxy();
  ForCrashPoints(3, [&](int point, int round) {
    const auto ask = [&](int) { return Ask(a(), std::to_string(round) + "@example.com").status; };
    const bool has_crashed = Crashes(point, "201", ask);
    const int stored = a().Get(kRequestsRoute).Count();
    EXPECT_EQ(a().Get("/api/v1/audit").Count("/entries"), stored);
    EXPECT_EQ(ask(0), has_crashed && stored < round ? 201 : 409);
    return has_crashed;
  });
}

TEST_P(EffectStoreTest, ACrashAtAnyStatementOfAnApprovalEndsWithOnePullRequest) {
  StartBehindProxy();
  ForCrashPoints(10, [&](int point, int round) {
    const std::string id = Ask(a(), std::to_string(round) + "@example.com").At("/id");
    const bool has_crashed = Crashes(point, "200", [&](int) { return Decide(a(), id).status; });
    Sql("update halo_kv set expires_at = expires_at - interval '15 seconds'");
    ExpectRetryFinishes(id, round);
    return has_crashed;
  });
}

TEST_P(EffectStoreTest, AReplicaRemembersItsClaimAndPullRequestThroughAnOutage) {
  Restart();
  const std::string id = Ask(a()).At("/id");
  HoldGh();
  engine::Thread caller("caller", [&] {
    EXPECT_THAT(Decide(a(), id).Said(), HasSubstr("is open: " + Forge::UrlOf(1)));
  });
  AwaitGh();
  TakeStoreAway();
  ReleaseGh();
  caller.Join();
  BringStoreBack();
  std::string said;
  EXPECT_TRUE(Eventually([&] {
    said = Decide(a(), id).Said();
    return !said.starts_with("50");
  }));
  EXPECT_THAT(said, testing::AnyOf("200", "409 request is approved"));
  EXPECT_EQ(forge->Run("cat calls"), "pr create\n");
}

TEST_P(EffectStoreTest, C25ADecisionWithoutItsAuditEntryIsRefusedWhole) {
  StartWriters();
  const std::string id = Ask(a()).At("/id");
  Sql("alter table halo_journal add constraint refuse check (stream_id <> 1) not valid");
  EXPECT_EQ(Ask(a(), kCarol).status, 500);
  EXPECT_EQ(Decide(a(), id, "deny").Said(), "500 store failed: decision not recorded");
  EXPECT_EQ(
      Decide(a(), id).Said(),
      "500 store failed: decision not recorded; the pull request is open: " + Forge::UrlOf(1));
  EXPECT_EQ(Story(other(), id), kUnderWay);
  Sql("alter table halo_journal drop constraint refuse");
  EXPECT_EQ(Decide(other(), id).At("/prURL"), Forge::UrlOf(1));
  EXPECT_EQ(Story(a(), id), kGranted);

  TakeStoreAway();
  EXPECT_EQ(
      a().Post(kRequestsRoute, R"({"kind":"model","item":"large","justification":"x"})").Said(),
      "503 state store unavailable");
  EXPECT_EQ(a().Post("/api/v1/requests/x/deny").Said(), "503 state store unavailable");
}

}  // namespace
}  // namespace plane
