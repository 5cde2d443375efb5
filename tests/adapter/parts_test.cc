// Tests the parts of `halo adapter run` that need no server.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/cli/adapter/applied_generations.h"
#include "api/cli/adapter/commands.h"
#include "api/cli/adapter/patient_leases.h"
#include "api/cli/adapter/work_queue.h"
#include "api/common/runner_lease.h"
#include "engine/leader/candidate.h"
#include "tests/support/clocks.h"

namespace api::cli::adapter {
namespace {

constexpr std::chrono::hours kNever(1);

class WorkQueueTest : public testing::Test {
 protected:
  WorkQueueTest() { queue.Open(); }

  static Job NextOf(WorkQueue& from) {
    return from.Take(engine::Deadline::After({})).value_or(Job());
  }
  Job Next() { return NextOf(queue); }
  void Finish(const std::string& id, JobEnd end) {
    queue.Finish({id, 1, engine::Deadline::After(kNever)}, end);
  }

  WorkQueue queue{2, kNever};
};

TEST_F(WorkQueueTest, AChangeWaitsForTheRunningJob) {
  queue.Observe({"a", 1, Reported::kNothing});
  EXPECT_EQ(Next().id, "a");
  queue.Observe({"a", 2, Reported::kNothing});
  EXPECT_EQ(Next().id, "");
  queue.Remove("a");
  queue.Observe({"a", 3, Reported::kNothing});
  EXPECT_EQ(Next().id, "");
  Finish("a", JobEnd::kFailed);
  EXPECT_EQ(Next().id, "a");
}

TEST_F(WorkQueueTest, ResyncsGoLastAndLeaveOneWorker) {
  queue.Observe({"a", 1, Reported::kSuccess});
  queue.Observe({"b", 1, Reported::kSuccess});
  queue.Observe({"c", 1, Reported::kFailure});
  queue.Observe({"d", 1, Reported::kNothing});
  queue.Open();
  EXPECT_EQ(Next().id, "d");
  EXPECT_EQ(Next().id, "c");
  Finish("c", JobEnd::kFailed);
  Finish("d", JobEnd::kFailed);
  EXPECT_EQ(Next().id, "a");
  EXPECT_EQ(Next().id, "");
  Finish("a", JobEnd::kSkipped);
  EXPECT_EQ(Next().id, "b");
}

TEST_F(WorkQueueTest, APauseIsConfirmedBeforeTheBacklog) {
  queue.Observe({"z", 1, Reported::kSuccess});
  Finish(Next().id, JobEnd::kSkipped);
  queue.Observe({"a", 1, Reported::kNothing});
  queue.Observe({.id = "z", .generation = 1, .reported = Reported::kSuccess, .is_paused = true});
  EXPECT_EQ(Next().id, "z");
}

TEST_F(WorkQueueTest, OnlyANewGenerationEndsTheBackoff) {
  queue.Observe({"a", 1, Reported::kSuccess});
  Finish(Next().id, JobEnd::kFailed);
  queue.Observe({"a", 1, Reported::kFailure});
  EXPECT_EQ(Next().id, "");
  queue.Observe({"a", 2, Reported::kNothing});
  EXPECT_EQ(Next().id, "a");
}

TEST_F(WorkQueueTest, ALostSuccessIsFreshWork) {
  queue.Observe({"a", 1, Reported::kSuccess});
  Finish(Next().id, JobEnd::kSkipped);
  EXPECT_EQ(Next().id, "");
  queue.Observe({"a", 1, Reported::kNothing});
  EXPECT_EQ(Next().id, "a");
}

TEST_F(WorkQueueTest, ANewTermTrustsNoGenerationThatFell) {
  for (const int generation : {1, 2}) {
    queue.Observe({"a", generation, Reported::kNothing});
    queue.Observe({"b", 3 - generation, Reported::kNothing});
  }
  queue.Open();
  EXPECT_EQ(Next().generation, 2);
  EXPECT_EQ(Next().generation, 0);
}

TEST_F(WorkQueueTest, CommandsThatHangAgainBlockNoOtherRetry) {
  WorkQueue eager(2, {});
  eager.Open();
  for (const char* id : {"a", "b"}) {
    eager.Observe({id, 1});
    eager.Finish(NextOf(eager), JobEnd::kTimedOut);
  }
  EXPECT_EQ(NextOf(eager).id, "a");
  EXPECT_EQ(NextOf(eager).id, "");
  eager.Observe({"c", 1});
  eager.Finish(NextOf(eager), JobEnd::kFailed);
  EXPECT_EQ(NextOf(eager).id, "c");
}

TEST_F(WorkQueueTest, OneTenantsRetryTakesTurnsWithAnothersFreshWork) {
  for (const char* id : {"a1", "a2", "a3"}) {
    queue.Observe({.id = id, .generation = 1, .tenant = "a"});
  }
  queue.Observe({.id = "b", .generation = 1, .reported = Reported::kFailure, .tenant = "b"});
  queue.Open();
  EXPECT_THAT((std::vector{Next().id, Next().id}), testing::UnorderedElementsAre("a1", "b"));
}

TEST_F(WorkQueueTest, ANamesakeWaitsForTheCommandOfARemovedResource) {
  queue.Observe({.id = "old", .generation = 1, .name = "www"});
  EXPECT_EQ(Next().namesake, "");
  queue.Remove("old");
  queue.Observe({.id = "new", .generation = 1, .name = "www"});
  const Job held = Next();
  EXPECT_EQ(held.namesake, "old");
  queue.Finish(held, JobEnd::kHeld);
  Finish("old", JobEnd::kFailed);
  const Job job = Next();
  EXPECT_EQ(job.id, "new");
  EXPECT_EQ(job.namesake, "");
}

TEST_F(WorkQueueTest, ATeardownThatHasWaitedForItsNamesakeKeepsItsBackoff) {
  queue.Observe({.id = "b", .generation = 2, .is_deleting = true, .name = "www"});
  Job first = Next();
  first.related_ids = {"b"};
  queue.Relate("b", "b");
  queue.ObserveReport("b", /*is_own_adapter=*/false);
  queue.Finish(first, JobEnd::kFailed);
  queue.Observe({.id = "a", .generation = 2, .is_deleting = true, .name = "www"});
  const Job second = Next();
  queue.Finish(Next(), JobEnd::kHeld);
  Finish(second.id, JobEnd::kSucceeded);
  first = Next();
  EXPECT_EQ(first.id, "b");
  EXPECT_TRUE(first.is_early);
}

TEST_F(WorkQueueTest, ATeardownWaitsForThatOfAnOlderNamesake) {
  queue.Observe({.id = "a", .generation = 2, .is_deleting = true, .name = "www"});
  queue.Finish(Next(), JobEnd::kHeld);  // Its children go first.
  queue.Observe({.id = "b", .generation = 2, .is_deleting = true, .name = "www"});
  const Job held = Next();
  EXPECT_EQ(held.namesake, "a");
  queue.Finish(held, JobEnd::kHeld);
  queue.Remove("a");
  const Job job = Next();
  EXPECT_EQ(job.id, "b");
  EXPECT_EQ(job.namesake, "");
}

TEST_F(WorkQueueTest, ANewTermConfirmsTeardownsBeforeItResyncs) {
  queue.Observe({"a", 1, Reported::kSuccess});
  queue.Observe({"b", 2, Reported::kSuccess, /*is_deleting=*/true});
  queue.Open();
  EXPECT_EQ(Next().id, "b");
}

TEST_F(WorkQueueTest, ASuccessRunsAgainAfterALateTeardownOfItsNamesake) {
  queue.Observe({.id = "new", .generation = 1, .reported = Reported::kSuccess, .name = "www"});
  Finish(Next().id, JobEnd::kSkipped);
  queue.Observe({.id = "old", .generation = 2, .is_deleting = true, .name = "www"});
  Finish(Next().id, JobEnd::kSucceeded);
  const Job job = Next();
  EXPECT_EQ(job.id, "new");
  EXPECT_EQ(job.generation, 0);
}

TEST_F(WorkQueueTest, AnotherReportMakesAFailedJobDueWithoutEndingItsBackoff) {
  queue.Observe({"a", 1});
  Job job = Next();
  job.related_ids = {"a", "owner"};
  queue.Relate("a", "owner");
  queue.ObserveReport("owner", /*is_own_adapter=*/false);  // The command is still running.
  queue.Finish(job, JobEnd::kFailed);
  EXPECT_TRUE(Next().is_early);
  queue.Finish(job, JobEnd::kUnchanged);
  queue.ObserveReport("a", /*is_own_adapter=*/true);
  queue.ObserveReport("stranger", /*is_own_adapter=*/false);
  EXPECT_EQ(Next().id, "");
  queue.ObserveReport("owner", /*is_own_adapter=*/true);
  EXPECT_TRUE(Next().is_early);
  queue.ObserveReport("a", /*is_own_adapter=*/false);
  queue.Finish(job, JobEnd::kUnchanged);
  EXPECT_TRUE(Next().is_early);
}

TEST_F(WorkQueueTest, AReportDuringOrAfterASuccessMakesItDue) {
  queue.Observe({"a", 1, Reported::kSuccess});
  Job job = Next();
  job.resync = engine::Deadline::After(kNever);
  job.related_ids = {"target"};
  queue.Relate("a", "target");
  queue.ObserveReport("target", /*is_own_adapter=*/false);
  queue.Finish(job, JobEnd::kSucceeded);
  EXPECT_EQ(Next().id, "a");
  queue.Finish(job, JobEnd::kSkipped);
  EXPECT_EQ(Next().id, "");
  queue.ObserveReport("target", /*is_own_adapter=*/false);
  EXPECT_EQ(Next().id, "a");
}

TEST(AdapterLeaseTest, EveryAdapterGetsAValidNameOfItsOwn) {
  EXPECT_EQ(RunnerLeaseName("dns", "clusters"), "dns.clusters");
  EXPECT_THAT(RunnerLeaseName("DNS", "clusters"), testing::MatchesRegex("[0-9a-f]{32}"));
  EXPECT_NE(RunnerLeaseName("DNS", "clusters"), RunnerLeaseName("Dns", "clusters"));
  EXPECT_EQ(RunnerLeaseName(std::string(60, 'a'), "clusters").size(), 32U);
}

TEST_F(WorkQueueTest, TenantsTakeTurns) {
  for (const std::string id : {"a1", "a2", "a3", "b1", "b2"}) {
    queue.Observe({id, 1, Reported::kNothing, false, id.substr(0, 1)});
  }
  std::string order;
  for (Job job = Next(); !job.id.empty(); job = Next()) {
    order += job.id;
    Finish(job.id, JobEnd::kSkipped);
  }
  EXPECT_EQ(order, "a1b1a2b2a3");
}

TEST(AppliedGenerationsTest, ALowerGenerationWaitsUnlessAnotherRunnerHasAppliedItSince) {
  AppliedGenerations applied;
  applied.Note("a", 3, {100});
  EXPECT_EQ(applied.HigherThan("a", 3, {}), std::nullopt);
  applied.Note("a", 1, {50});
  EXPECT_EQ(applied.HigherThan("a", 1, {100}), 3);
  EXPECT_EQ(applied.HigherThan("a", 1, {}), 3);
  EXPECT_EQ(applied.HigherThan("a", 1, {101}), std::nullopt);
}

TEST(AppliedGenerationsTest, OnlyTheLastRemovedResourcesStayKnown) {
  AppliedGenerations applied;
  for (int id = 0; id <= 100'000; ++id) {
    applied.Note(std::to_string(id), 2, {});
    applied.NoteRemoval(std::to_string(id));
  }
  EXPECT_EQ(applied.HigherThan("0", 1, {}), std::nullopt);
  EXPECT_EQ(applied.HigherThan("1", 1, {}), 2);
}

// A runner's term, on a clock that the test moves. This class is also the server.
class TermInOutage : public engine::Leases {
 public:
  TermInOutage(const LeaseTimes& times, bool calls_hang)
      : calls_hang_(calls_hang),
        leases_(*this, times, clock_),
        candidate_(std::bind_front(&TermInOutage::Ask, this),
                   {.lease = "dns", .ttl = times.elector_ttl, .clock = &clock_}) {
    candidate_.TryToWin("first", [this](const auto& won, auto /*pause*/) { term_ = won; });
    renewal_ = candidate_.Begin(term_);
  }

  // Returns whether the term outlasts that time. If not, the clock stops at the term's end.
  bool Outlasts(engine::Duration time, bool is_away) {
    is_away_ = is_away;
    for (const auto end = engine::Deadline::After(time, clock_); term_->valid() && !end.HasPassed();
         clock_.Advance(std::chrono::milliseconds(10))) {
      if (renewal_.HasPassed()) {
        candidate_.Renew(term_, [this](engine::Deadline next) { renewal_ = next; });
      }
    }
    return term_->valid();
  }
  engine::Duration FromEndToSuccessor() const { return expiry_ - clock_.SinceBoot(); }

  absl::StatusOr<engine::LeaseAnswer> Acquire(const std::string& /*name*/,
                                              const std::string& /*holder*/, engine::Duration ttl,
                                              engine::Deadline deadline) override {
    return Renew({}, ttl, deadline);
  }
  absl::StatusOr<engine::LeaseAnswer> Renew(const engine::Fence& /*term*/, engine::Duration ttl,
                                            engine::Deadline deadline) override {
    if (is_away_) {
      clock_.Advance(calls_hang_ ? deadline.Remaining() : engine::Duration());
      return absl::UnavailableError("away");
    }
    expiry_ = clock_.SinceBoot() + ttl;
    return engine::LeaseAnswer{true, 1, {}, {}};
  }
  absl::Status Release(const engine::Fence& /*term*/, engine::Deadline /*deadline*/) override {
    return absl::OkStatus();
  }

 private:
  void Ask(engine::LeaseCall call, const engine::Fence& term,
           const engine::LeaseCalls::Done& done) {
    done(leases_.CallForAll(call, {&term, 1}, candidate_.options().ttl,
                            engine::Deadline::After(candidate_.interval(), clock_))[0]);
  }

  const bool calls_hang_;
  bool is_away_ = false;
  support::HandClock clock_;
  PatientLeases leases_;
  engine::Candidate candidate_;
  std::shared_ptr<engine::Term> term_;
  engine::Deadline renewal_ = engine::Deadline::Infinite();
  engine::Duration expiry_ = {};
};

TEST(PatientLeasesTest, ATermOutlastsAnOutageAndLeavesTheWholeGracePeriod) {
  using std::chrono::seconds;
  for (const seconds grace : {seconds(1), seconds(15), seconds(60), seconds(59 * 60)}) {
    for (const bool calls_hang : {false, true}) {
      const LeaseTimes times = LeaseTimes::Of(std::nullopt, grace);
      EXPECT_EQ(times.grace_without_lease, grace);
      TermInOutage term(times, calls_hang);
      for (const seconds phase : {seconds(4), seconds(7), seconds(9)}) {
        EXPECT_TRUE(term.Outlasts(phase, /*is_away=*/false));
        EXPECT_TRUE(term.Outlasts(seconds(35), /*is_away=*/true));
      }
      EXPECT_FALSE(term.Outlasts(seconds(60), /*is_away=*/true));
      EXPECT_GT(term.FromEndToSuccessor(), grace);
    }
  }
}

TEST(PatientLeasesTest, ALeaseWithoutRoomShortensTheGracePeriod) {
  using std::chrono::seconds;
  EXPECT_EQ(LeaseTimes::Of(std::nullopt, kNever).ttl, kLongestLease);
  for (const seconds ttl : {seconds(1), seconds(15), seconds(30), seconds(90), seconds(3600)}) {
    const LeaseTimes times = LeaseTimes::Of(ttl, kNever);
    TermInOutage term(times, /*calls_hang=*/false);
    EXPECT_TRUE(term.Outlasts(seconds(20), /*is_away=*/false));
    EXPECT_FALSE(term.Outlasts(ttl, /*is_away=*/true));
    EXPECT_GT(term.FromEndToSuccessor(), times.grace_without_lease);
    EXPECT_GE(times.grace_without_lease, engine::Duration(ttl) / 6);
  }
}

}  // namespace
}  // namespace api::cli::adapter
