// These tests put a committer under load, on a clock that only its commands and commits move.

#include "tests/engine/write/committer_fixture.h"
#include "tests/support/clocks.h"

namespace engine::inline libhalo {
namespace {

class CommitterLoadTest : public testing::Test, protected CommitterFixture {
 protected:
  using Milliseconds = std::chrono::milliseconds;

  ~CommitterLoadTest() override {
    Release();
    committer_.reset();
  }

  void OpenHeld(CommitterOptions options = {}) {
    options.batch_time = Milliseconds(20);
    options.clock = &clock;
    Open(options);
    Hold();
  }
  Deadline In(int milliseconds) const { return Deadline::After(Milliseconds(milliseconds), clock); }
  support::ToyBody Costing(int milliseconds, support::ToyBody body) {
    return [this, milliseconds, body = std::move(body)](support::ToyWork& work) {
      clock.Advance(Milliseconds(milliseconds));
      return body(work);
    };
  }
  void SubmitFor(const std::string& tenant, support::ToyBody body) {
    committer_->SubmitFor(tenant, support::MakeToyCommand(std::move(body), submitted_++, outcomes_,
                                                          {.deadline = In(3'600'000)}));
  }
  // Each commit takes this long, and fails if that is past the deadline of the batch.
  void MakeCommitsTake(int milliseconds) {
    journal_.hooks.on_commit = [this, milliseconds](const auto& /*rows*/, const auto& commit) {
      clock.Advance(Milliseconds(milliseconds));
      return commit();
    };
  }
  std::vector<support::Ended> RunAll() {
    Release();
    return WaitForAll();
  }
  static std::ptrdiff_t CountCommitted(const std::vector<support::Ended>& ended) {
    return std::ranges::count(ended, CommandOutcome::Kind::kCommitted, &support::Ended::kind);
  }

  support::HandClock clock;
};

TEST_F(CommitterLoadTest, ABatchEndsByTime) {
  OpenHeld();
  for (int i = 0; i < 12; ++i) {
    SubmitFor("", Costing(5, PutAlways(std::to_string(i), "v")));
  }
  const std::vector<support::Ended> ended = RunAll();
  for (std::size_t i = 0; i < ended.size(); ++i) {
    EXPECT_EQ(ended[i].tx, Tx{i + 1});
  }
  EXPECT_EQ(committer_->counters().batches, 3U);
  EXPECT_EQ(committer_->counters().timed_batches, 2U);
}

TEST_F(CommitterLoadTest, LaterRoundsCountTowardsTheTimeOfTheBatch) {
  OpenHeld();
  // Only a judgement that sees the counter's newest value costs time.
  for (int i = 0; i < 12; ++i) {
    Submit(
        [this, i](support::ToyWork& work) {
          std::string next = Increment("counter")(work);
          clock.Advance(Milliseconds(next == std::to_string(i + 1) ? 5 : 0));
          return next;
        },
        {.shares_commit = true});
  }
  EXPECT_EQ(RunAll().back().answer, "12");
  EXPECT_EQ(committer_->counters().batches, 3U);
}

TEST_F(CommitterLoadTest, AnUrgentCommandWaitsForOneCostlyCommandAtMost) {
  OpenHeld();
  SubmitFor("", [this](support::ToyWork& work) {
    committer_->Submit(
        support::MakeToyCommand(PutAlways("kill", "v"), 10, outcomes_, {.is_urgent = true}));
    return Costing(500, PutAlways("first", "v"))(work);
  });
  for (int i = 1; i < 10; ++i) {
    SubmitFor("", Costing(500, PutAlways(std::to_string(i), "v")));
  }
  ++submitted_;
  EXPECT_EQ(RunAll().back().tx, Tx{2});
}

TEST_F(CommitterLoadTest, TenantsTakeTurnsAlsoAcrossBatches) {
  OpenHeld();
  for (const char* tenant : {"busy", "busy", "busy", "busy", "quiet", "quiet"}) {
    SubmitFor(tenant, Costing(20, Increment("order")));
  }
  std::string order;
  for (const support::Ended& ended : RunAll()) {
    order += ended.answer;
  }
  EXPECT_EQ(order, "135624");
}

TEST_F(CommitterLoadTest, AFullQueueRefusesOnlyTheTenantThatFillsIt) {
  OpenHeld({.max_queue = 8});
  for (int i = 0; i < 9; ++i) {
    SubmitFor("busy", PutAlways(std::to_string(i), "v"));
  }
  EXPECT_FALSE(committer_->HasPlaceFor("busy"));
  SubmitFor("quiet", PutAlways("quiet", "v"));
  const std::vector<support::Ended> ended = RunAll();
  EXPECT_THAT(ended[8].why, support::StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_EQ(CountCommitted(ended), 9);
}

TEST_F(CommitterLoadTest, AfterAStallOnlyTheCommandsThatCannotOutliveACommitFail) {
  MakeCommitsTake(10);
  OpenHeld();
  // A command arrives every 2 ms, and the oldest has 2 ms left when the store is back.
  for (int i = 0; i < 500; ++i) {
    Submit(PutAlways(std::to_string(i), "v"), In(1002));
    clock.Advance(Milliseconds(2));
  }
  EXPECT_EQ(CountCommitted(RunAll()), 451);
  EXPECT_EQ(committer_->counters().too_late, 49U);
  EXPECT_EQ(committer_->counters().failed, 0U);
}

TEST_F(CommitterLoadTest, ANewCommandWithAShortTimeoutIsTried) {
  OpenHeld();
  Submit(PutAlways("a", "v"), In(30));
  EXPECT_EQ(CountCommitted(RunAll()), 1);
}

TEST_F(CommitterLoadTest, ATimeoutThatIsShorterThanACommitJoinsNoBatchUntilThatIsForgotten) {
  MakeCommitsTake(50);
  OpenHeld();
  for (int i = 0; i < 3; ++i) {
    SubmitFor("", PutAlways("slow", "v"));
    RunAll();
  }
  Submit(PutAlways("a", "v"), In(40));
  EXPECT_THAT(RunAll().back().why, support::StatusIs(absl::StatusCode::kDeadlineExceeded));
  Submit(PutAlways("a", "v"), In(60));
  EXPECT_EQ(CountCommitted(RunAll()), 4);
  EXPECT_EQ(committer_->counters().too_late, 1U);

  MakeCommitsTake(1);
  clock.Advance(Milliseconds(3000));
  Submit(PutAlways("a", "v"), In(40));
  EXPECT_EQ(CountCommitted(RunAll()), 5);
}

TEST_F(CommitterLoadTest, SlowCommitsRaiseTheTimeThatACommandNeeds) {
  MakeCommitsTake(400);
  OpenHeld();
  for (int i = 0; i < 3; ++i) {
    SubmitFor("", PutAlways("slow", "v"));
    RunAll();
  }
  Hold();
  Submit(PutAlways("a", "v"), In(2300));
  Submit(PutAlways("b", "v"), In(9000));
  clock.Advance(Milliseconds(2000));
  EXPECT_EQ(CountCommitted(RunAll()), 4);
  EXPECT_EQ(committer_->counters().failed, 0U);
}

TEST_F(CommitterLoadTest, TheTimeoutsOfOthersDoNotBreakUpABatch) {
  int commits = 0;
  journal_.hooks.on_commit = [this, &commits](const auto& /*rows*/, const auto& commit) {
    clock.Advance(Milliseconds(++commits <= 2 ? 1000 : 0));
    return commit();
  };
  OpenHeld();
  Submit(PutAlways("a", "v"), In(1000));
  Submit(PutAlways("b", "v"), In(2000));
  for (int i = 0; i < 10; ++i) {
    SubmitFor("", PutAlways(std::to_string(i), "v"));
  }
  EXPECT_EQ(CountCommitted(RunAll()), 10);
  EXPECT_EQ(commits, 3);
}

}  // namespace
}  // namespace engine::inline libhalo
