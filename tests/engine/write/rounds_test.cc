// Commands that conflict share a commit, in rounds.

#include "tests/engine/write/committer_fixture.h"
#include "tests/support/logs.h"

namespace engine::inline libhalo {
namespace {

class RoundsTest : public testing::Test, public CommitterFixture {
 protected:
  void SetUp() override {
    Open();
    Hold();
  }
  void Share(support::ToyBody body, std::optional<RetryKey> key = {}) {
    Submit(std::move(body), {.key = std::move(key), .shares_commit = true});
  }
  void FailCommitsOf(std::string_view value) {
    journal_.hooks.on_commit = [value](const std::vector<Record>& rows, const auto& commit) {
      return rows[0].payload.view() == value ? CommitOutcome{.why = absl::InternalError("no")}
                                             : commit();
    };
  }
  std::vector<support::Ended> RunAll() {
    Release();
    return WaitForAll();
  }
};

// This is the example at the top of engine/write/rounds.h.
TEST_F(RoundsTest, ThreeDepositsToOneAccountTakeThreeRoundsAndOneCommit) {
  using testing::ElementsAre;
  using testing::FieldsAre;
  Share(PutAlways("account", "100"));
  RunAll();
  Hold();

  // Each judgement notes its round, its deposit, the `tx` of its view and the balance that it read.
  // The clock tells the round, because it advances by one microsecond in each.
  std::vector<std::tuple<std::int64_t, int, Tx, int>> judgements;
  Timestamp start;
  for (const int deposit : {10, 20, 30}) {
    Share([&, deposit](support::ToyWork& work) {
      const DecideContext& context = work.context();
      if (judgements.empty()) {
        start = context.clock;
      }
      const int balance = std::stoi(work.Get("account"));
      judgements.emplace_back(1 + context.clock.micros - start.micros, deposit, context.view.tx,
                              balance);
      EXPECT_EQ(Values().at("account"), "100") << "Readers must see only the committed balance.";
      work.Put("account", std::to_string(balance + deposit));
      return std::string("deposited");
    });
  }
  const std::vector<support::Ended> ended = RunAll();

  EXPECT_THAT(judgements, ElementsAre(FieldsAre(1, 10, Tx{1}, 100), FieldsAre(1, 20, Tx{1}, 100),
                                      FieldsAre(1, 30, Tx{1}, 100), FieldsAre(2, 20, Tx{2}, 110),
                                      FieldsAre(3, 30, Tx{3}, 130)));
  std::vector<std::tuple<std::string, Position, Tx>> rows;
  for (const support::Ended& write : ended) {
    ASSERT_EQ(write.kind, CommandOutcome::Kind::kCommitted);
    const Record& row = write.records.front();
    rows.emplace_back(row.payload.view(), row.position, row.tx);
  }
  EXPECT_THAT(
      rows,
      ElementsAre(FieldsAre("100", Position{1}, Tx{1}), FieldsAre("110", Position{2}, Tx{2}),
                  FieldsAre("130", Position{3}, Tx{3}), FieldsAre("160", Position{4}, Tx{4})));
  // One commit opened the account, and one has all three deposits.
  EXPECT_EQ(committer_->counters().batches, 2U);
}

TEST_F(RoundsTest, ConflictsShareOneCommitWithRisingTimes) {
  for (int i = 0; i < 5; ++i) {
    Share(Increment("counter"), support::ToyKey(std::to_string(i)));
  }
  const std::vector<support::Ended> ended = RunAll();
  EXPECT_EQ(committer_->counters().batches, 1U);
  for (std::size_t i = 1; i < ended.size(); ++i) {
    ASSERT_EQ(ended[i].tx, Tx{i + 1});
    EXPECT_EQ(ended[i].answer, std::to_string(i + 1));
    EXPECT_EQ(ended[i].records[0].previous, ended[i - 1].records[0].position);
    EXPECT_GT(ended[i].records[0].at, ended[i - 1].records[0].at);
  }
  Share(Increment("counter"), support::ToyKey("2"));
  EXPECT_EQ(WaitForAll().back().tx, Tx{3});
  EXPECT_EQ(Values().at("counter"), "5");
}

TEST_F(RoundsTest, OrderTimeStandsWhileTheClockIsBehind) {
  LockedState state = store_->journal().Begin(support::Soon()).value()->Read({}).value();
  state.now.micros += 60'000'000;
  Batch batch(journal_.catalogue(), {}, support::kAudit, {});
  for (const char* key : {"a", "b"}) {
    PendingCommand pending{support::MakeToyCommand(Increment(key), 0, outcomes_)};
    ASSERT_EQ(batch.Judge(pending, *follower_->view(), state), Batch::Verdict::kKept);
    batch.BeginRound();
  }
  EXPECT_EQ(batch.rows().back().at, state.now);
}

TEST_F(RoundsTest, OtherCommandsSeeOnlyCommittedRows) {
  Share(Increment("counter"));
  Submit(Increment("counter"));
  RunAll();
  EXPECT_EQ(committer_->counters().batches, 2U);
}

TEST_F(RoundsTest, ALongQueueTakesSeveralCommits) {
  for (int i = 0; i < 200; ++i) {
    Share(Increment("counter"));
  }
  EXPECT_EQ(RunAll().back().answer, "200");
  EXPECT_EQ(committer_->counters().batches, 2U);
}

TEST_F(RoundsTest, ARefusalIsJudgedAgainWhenTheCommitFails) {
  FailCommitsOf("refused");
  for (int i = 0; i < 5; ++i) {
    Share(PutIfAbsent("name", "refused"));
  }
  Share(PutIfAbsent("name", "second"));
  EXPECT_EQ(RunAll().back().answer, "created");
}

// Urgent commands stay ahead in the queue, so each of them begins a commit of its own.
TEST_F(RoundsTest, ACommandOutlastsTheFailedCommitsOfUrgentOnes) {
  FailCommitsOf("refused");
  for (int i = 0; i < 5; ++i) {
    Submit(PutIfAbsent("name", "refused"), {.is_urgent = true});
  }
  Share(PutIfAbsent("name", "second"));
  EXPECT_EQ(RunAll().back().answer, "created");
}

TEST_F(RoundsTest, ALostReplyCountsEveryRoundOnce) {
  journal_.hooks.on_commit = [](const auto& /*rows*/, const auto& commit) {
    EXPECT_OK(commit().why);
    return CommitOutcome{CommitOutcome::Kind::kUnknown, absl::UnknownError("lost")};
  };
  Share(Increment("counter"));
  Share(Increment("counter"));
  Share(PutIfAbsent("counter", "first"));
  EXPECT_EQ(RunAll().back().answer, "there: 2");
}

TEST_F(RoundsTest, ARefusalFollowsTheViewThatShowsItsCause) {
  std::shared_ptr<void> on_end(
      nullptr, [this](void* /*nothing*/) { EXPECT_TRUE(Values().contains("name")); });
  Share(PutIfAbsent("name", "first"));
  Share([on_end = std::move(on_end)](support::ToyWork& work) { return work.Get("name"); });
  EXPECT_EQ(RunAll().back().answer, "first");
  committer_.reset();
}

TEST_F(RoundsTest, NoRoundFollowsARowThatCannotBeFolded) {
  support::ExpectErrorLogs();
  Share(PutIfAbsent("name", "undecodable"));
  Share(PutIfAbsent("name", "second"));
  EXPECT_EQ(RunAll().back().kind, CommandOutcome::Kind::kNothing);
}

TEST_F(RoundsTest, TheNextOptimisticBatchConflictsWithEveryRound) {
  const LockedState state = store_->journal().Begin(support::Soon()).value()->Read({}).value();
  Batch first(journal_.catalogue(), {}, support::kAudit, {});
  Batch next(journal_.catalogue(), {.way = CommitWay::kGuessed, .earlier = &first}, support::kAudit,
             {});
  const auto judge = [&](Batch& batch) {
    PendingCommand pending{support::MakeToyCommand(Increment("counter"), 0, outcomes_)};
    return batch.Judge(pending, *follower_->view(), state);
  };
  ASSERT_EQ(judge(first), Batch::Verdict::kKept);
  first.BeginRound();
  EXPECT_EQ(judge(next), Batch::Verdict::kDeferred);
}

}  // namespace
}  // namespace engine::inline libhalo
