// Ticks in this process, on the test's clock.

#include <absl/strings/str_format.h>

#include "api/control/controller/actions.h"
#include "api/control/controller/channels.h"
#include "api/control/controller/leader.h"
#include "api/policy/load.h"
#include "engine/base/status_macros.h"
#include "engine/memory/memory.h"
#include "projections/all.h"
#include "projections/kill_list.h"
#include "tests/control_plane/controller/site.h"
#include "tests/support/clocks.h"

namespace plane {
namespace {

// The fixture is the controller's store and evidence, so that tests can disturb both.
class OutboxTest : public Site, public api::controller::TermStore, public api::evidence::Source {
 protected:
  void SetUp() override {
    Site::SetUp();
    Replace("policy/policy.yaml", "status: running", "status: draft");
    Write("policy/a.yaml", GuardedExperiment("a") + GuardedExperiment("b"));
    api::controller::Setup setup{.evidence = this, .clock = &clock};
    setup.forge = [this](const auto& request, const auto& limit) -> absl::StatusOr<std::string> {
      RETURN_IF_ERROR(Answered("pr " + request.edits[0].name, limit.deadline));
      return Forge::UrlOf(1);
    };
    setup.search = [](const auto&, const auto&) { return std::string(); };
    setup.channels["webhook"] = [this](const api::JsonValue& sent, const auto& limit) {
      event.json = sent;
      return Answered("event " + event.At("/experiment"), limit.deadline);
    };
    controller.emplace(setup);
  }

  absl::Status Answered(const std::string& call, engine::Deadline deadline) {
    calls += call + "; ";
    if (!hanging.contains(call)) {
      return absl::OkStatus();
    }
    clock.Advance(deadline.Remaining());
    return absl::DeadlineExceededError("no answer");
  }

  // Returns the calls of the forge and the webhook.
  std::string NextTick() {
    calls.clear();
    commits = 0;
    const auto limit = engine::Deadline::After(std::chrono::minutes(2), clock);
    status = controller->RunTick(*this, Must(api::policy::Load(PathOf("policy"))).get());
    EXPECT_FALSE(limit.HasPassed());
    return calls;
  }

  std::size_t Kills() {
    return Must(engine::ImageIn<projections::KillList>(*Must(CatchUp())))->killed().size();
  }
  int CountEffects(const std::string& state) {
    int count = 0;
    for (const auto& [id, effect] : Must(api::controller::ReadOutbox(*Must(CatchUp())))) {
      count += effect.state == state ? 1 : 0;
    }
    return count;
  }

  bool HasPassed(engine::Timestamp time) override { return time <= clock.Now(); }
  bool leads() const override { return fenced.leads(); }
  absl::StatusOr<engine::ViewPtr> CatchUp() override { return fenced.CatchUp(); }
  absl::StatusOr<engine::ViewPtr> Commit(const engine::FencedWriter::Body& body) override {
    if (++commits != failing_commit) {
      return fenced.Commit(body);
    }
    failing_commit = 0;
    if (failing_commit_lands) {
      Must(fenced.Commit(body));
    }
    return absl::UnknownError("the store is away");
  }

  absl::StatusOr<api::evidence::Window> ReadWindow(
      const std::string& /*experiment*/, const api::evidence::CallLimits& /*limits*/) override {
    return api::evidence::Window();
  }
  absl::StatusOr<api::evidence::VariantSamples> ReadSamples(
      const std::string& experiment, const std::string& metric, const std::string& source,
      const api::evidence::CallLimits& limits) override {
    if (hanging.contains("query " + experiment)) {
      return Answered("query " + experiment, limits.deadline);
    }
    return clickhouse.ReadSamples(experiment, metric, source, limits);
  }

  support::HandClock clock;
  std::unique_ptr<engine::Engine> memory = engine::memory::Open(schemas::Streams());
  std::unique_ptr<api::Store> journal = Must(api::Store::Open(
      *memory, projections::MainProjections(), projections::AuditProjections(), {}));
  engine::LeaseAnswer lease = Must(memory->leases().Acquire(
      "controller", "test", std::chrono::minutes(30), engine::Deadline::Infinite()));
  engine::Term term{{"controller", "test", lease.token}, engine::Duration::max(), clock};
  api::controller::FencedStore fenced{*journal, term};
  std::optional<api::controller::Controller> controller;

  std::set<std::string> hanging;
  // A rollback commits the verdict (1) and the kill with its intents (2). The other experiment's
  // verdict follows (3), and then the attempt and result of the pull request and of the event.
  int failing_commit = 0;
  bool failing_commit_lands = false;
  int commits = 0;
  std::string calls;
  Answer event;
  absl::Status status;
};
ON_STORES(OutboxTest, "Files");

TEST_P(OutboxTest, C43AStaleLeaderStoresAndSendsNothing) {
  MakeWorse("a");
  Must(memory->leases().Release(term.fence(), engine::Deadline::Infinite()));
  EXPECT_EQ(NextTick(), "");
  EXPECT_FALSE(leads());
  EXPECT_EQ(Must(CatchUp())->tx, engine::Tx::kBeforeFirst);
}

TEST_P(OutboxTest, ALeaderWithAnOlderPolicyWaitsButARevertCounts) {
  const auto set_status = [this](const std::string& from, const std::string& to) {
    Replace("policy/a.yaml", "status: " + from, "status: " + to);
  };
  Write("policy/a.yaml", GuardedExperiment("a"));
  MakeBetter("a");
  set_status("running", "draft");
  const auto lagging = Must(api::policy::Load(PathOf("policy")));
  EXPECT_EQ(NextTick(), "");
  set_status("draft", "running");
  EXPECT_EQ(NextTick(), "pr a; event a; ");
  EXPECT_THAT(controller->RunTick(*this, lagging.get()).ToString(), HasSubstr("newer policy"));
  ASSERT_EQ(NextTick(), "");

  set_status("running", "draft");
  EXPECT_EQ(NextTick(), "");
  EXPECT_TRUE(status.ok()) << status;
  set_status("draft", "running");
  EXPECT_EQ(NextTick(), "pr a; event a; ");

  EXPECT_FALSE(controller->RunTick(*this, lagging.get()).ok());
  clock.Advance(std::chrono::minutes(6));
  EXPECT_TRUE(controller->RunTick(*this, lagging.get()).ok());
}

TEST_P(OutboxTest, ANameWithASlashIsActedOnOnce) {
  Write("policy/a.yaml", GuardedExperiment("team/a"));
  MakeBetter("team/a");
  EXPECT_EQ(NextTick(), "pr team/a; event team/a; ");
  EXPECT_EQ(NextTick(), "");
}

TEST_P(OutboxTest, AHangingForgeDelaysNoKillAndStarvesNoPullRequest) {
  MakeWorse("a");
  MakeWorse("b");
  hanging = {"pr a"};
  EXPECT_EQ(NextTick(), "pr a; event a; event b; ");
  EXPECT_EQ(Kills(), 2U);
  EXPECT_THAT(event.At("/prError"), HasSubstr("no time left"));
  EXPECT_EQ(NextTick(), "pr b; pr a; ");
}

TEST_P(OutboxTest, ASlowExperimentDoesNotStarveTheNext) {
  MakeWorse("b");
  hanging = {"query a"};
  EXPECT_EQ(NextTick(), "query a; ");
  EXPECT_EQ(NextTick(), "query a; pr b; event b; ");
}

TEST_P(OutboxTest, AGivenUpPullRequestReleasesItsEventForADayOfItsOwn) {
  MakeBetter("a");
  hanging = {"pr a", "event a"};
  EXPECT_EQ(NextTick(), "pr a; ");
  clock.Advance(std::chrono::hours(24));
  EXPECT_EQ(NextTick(), "pr a; event a; ");
  EXPECT_EQ(event.At("/prError"), "given up after 24 hours: no answer");
  clock.Advance(std::chrono::hours(24));
  EXPECT_EQ(NextTick(), "event a; ");
  clock.Advance(std::chrono::days(30));
  EXPECT_EQ(NextTick(), "");
  EXPECT_EQ(CountEffects("abandoned"), 2);
  Replace("policy/a.yaml", "running", "concluded");
  NextTick();
  EXPECT_EQ(CountEffects("abandoned"), 0);
}

TEST_P(OutboxTest, APromotionIsWithdrawnAndResumedWithItsVerdict) {
  MakeBetter("a");
  hanging = {"pr a"};
  NextTick();
  hanging = {"query a"};
  NextTick();
  EXPECT_EQ(CountEffects("pending"), 2);
  hanging = {};
  clickhouse.Set("a", kSitePrimary, "cli", EqualSamples());
  EXPECT_EQ(NextTick(), "");
  EXPECT_EQ(CountEffects("abandoned"), 2);
  MakeBetter("a");
  EXPECT_EQ(NextTick(), "pr a; event a; ");
  EXPECT_EQ(CountEffects("abandoned"), 0);
}

TEST_P(OutboxTest, AnEventOutlivesTheMergeOfItsPullRequest) {
  MakeWorse("a");
  hanging = {"event a"};
  NextTick();
  const std::string first = event.At("");
  Replace("policy/a.yaml", "running", "paused");
  hanging = {};
  EXPECT_EQ(NextTick(), "event a; ");
  EXPECT_TRUE(api::JsonEquals(event.json, api::ParseJson(first).value.value()));
  EXPECT_EQ(NextTick(), "");
}

TEST_P(OutboxTest, AFailedKillIsReportedAndRetried) {
  MakeWorse("a");
  failing_commit = 2;
  EXPECT_EQ(NextTick(), "pr a; event a; ");
  EXPECT_FALSE(status.ok());
  EXPECT_EQ(event.At("/killOutcome") + ": " + event.At("/killError"), "failed: the store is away");
  EXPECT_EQ(NextTick(), "");
  EXPECT_EQ(Kills(), 1U);
}

TEST_P(OutboxTest, ACommitWithAnUnknownOutcomeIsNotOverwritten) {
  MakeWorse("a");
  failing_commit = 2;
  failing_commit_lands = true;
  EXPECT_EQ(NextTick(), "");
  EXPECT_EQ(NextTick(), "pr a; event a; ");
  EXPECT_EQ(event.At("/killOutcome"), "enforced");
}

TEST_P(OutboxTest, AnEffectWaitsForTheStoreAndIsNotRepeatedForIt) {
  MakeWorse("a");
  failing_commit = 6;
  EXPECT_EQ(NextTick(), "pr a; ");
  failing_commit = 3;
  EXPECT_EQ(NextTick(), "event a; ");
  EXPECT_EQ(CountEffects("pending"), 1);
  EXPECT_EQ(NextTick(), "");
  EXPECT_EQ(CountEffects("done"), 2);
}

TEST_P(OutboxTest, ImportedActionsAreFinishedAndNotRepeated) {
  const api::controller::Action log[] = {
      {"a", "rollback", "rollback", R"({"verdict":"rollback","source":"gateway"})"},
      {"a", "rollback", "notify"},
      {"b", "promote", "pr", Forge::UrlOf(7)},
      {"b", "promote", "intent:notify:webhook", "0123456789abcdef01234567"}};
  api::controller::Records records(*this, Must(CatchUp()));
  for (const auto& line : log) {
    Must(records.Commit({{api::controller::Stream::kControllerState, line.id(), line.Encode()}}));
  }
  MakeBetter("b");
  EXPECT_EQ(NextTick(), "pr a; event b; ");
  EXPECT_EQ(Kills(), 1U);
  EXPECT_EQ(event.At("/prURL"), log[2].detail);
  EXPECT_EQ(event.At("/id"), log[3].detail);
}

TEST_P(OutboxTest, AStepBakesFromTheTickThatSawIt) {
  Write("policy/a.yaml", CanaryRollout("r", ", bake: 2h"));
  MakeBetter("r-exp");
  EXPECT_EQ(NextTick(), "");
  clock.Advance(std::chrono::hours(2) - std::chrono::seconds(1));
  EXPECT_EQ(NextTick(), "");
  clock.Advance(std::chrono::seconds(1));
  EXPECT_EQ(NextTick(), "pr r; event r-exp; ");
}

TEST_P(OutboxTest, AHaltIsStoredEvenIfItsKillFails) {
  Write("policy/a.yaml", CanaryRollout("r"));
  MakeWorse("r-exp");
  failing_commit = 3;  // The digest of the policy and the step come first.
  EXPECT_EQ(NextTick(), "pr r; event r-exp; ");
  EXPECT_EQ(event.At("/killOutcome"), "failed");
  MakeBetter("r-exp");
  EXPECT_EQ(NextTick(), "");
  EXPECT_EQ(Kills(), 1U);
}

TEST_P(OutboxTest, NothingFollowsAHaltThatWasNotStored) {
  Write("policy/a.yaml", CanaryRollout("r", ", onFailure: pause"));
  MakeWorse("r-exp");
  failing_commit = 2;
  EXPECT_EQ(NextTick(), "");
  EXPECT_EQ(NextTick(), "pr r; event r-exp; ");
}

TEST_P(OutboxTest, VerdictsShareTransactions) {
  std::string many;
  for (int i = 0; i < 200; ++i) {
    many += GuardedExperiment(absl::StrFormat("exp-%d", i));
  }
  Write("policy/a.yaml", many);
  NextTick();
  EXPECT_EQ(controller->counters().verdicts[0], 200U);
  EXPECT_EQ(commits, 4);  // The first tick also records the runs.
  NextTick();
  EXPECT_EQ(commits, 2);
}

TEST(TickScheduleTest, ThePauseDoublesAfterEachFailedTick) {
  using api::controller::PauseAfter;
  int failures = 0;
  for (const int seconds : {300, 15, 30, 60, 120, 240, 300}) {
    EXPECT_EQ(PauseAfter(failures++, std::chrono::minutes(5)), std::chrono::seconds(seconds));
  }
  EXPECT_EQ(PauseAfter(1000, std::chrono::hours(1)), std::chrono::minutes(15));
}

TEST(SlackTextTest, ALongEventFitsIntoOneSection) {
  api::JsonObject event;
  for (const char* member : {"reason", "killError", "prError"}) {
    event[member] = std::string(5000, '&');
  }
  EXPECT_LT(api::controller::SlackText(event).size(), 3000U);
}

}  // namespace
}  // namespace plane
