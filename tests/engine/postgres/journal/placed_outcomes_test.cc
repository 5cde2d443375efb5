// What a placed write may report after each failure, and how it finds out the rest.

#include <atomic>

#include "engine/base/thread.h"
#include "tests/engine/postgres/journal/placed_fixture.h"
#include "tests/support/fault_proxy.h"

namespace engine::postgres::inline libhalo {
namespace {

using support::kEvents;
using support::kThings;

class PlacedOutcomesTest : public PlacedRowsTest {
 protected:
  using Kind = CommitOutcome::Kind;
  using Cut = support::FaultProxy::Cut;

  void UseProxy() {
    const support::PostgresCluster& cluster = support::SharedCluster();
    proxy_ = support::FaultProxy::Start(cluster.socket_directory(), cluster.port()).value();
    writer_ = support::OpenPatient(proxy_->Through(url()));
  }

  // Runs `work`, and cancels each of its waits for the standby.
  void WithCancelledWaits(const std::function<void()>& work) {
    std::atomic<bool> has_ended = false;
    const Thread working("writer", [&] {
      work();
      has_ended = true;
    });
    const auto cancel = [&] {
      Run("select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'");
      return has_ended.load();
    };
    EXPECT_TRUE(support::WaitFor(cancel, Soon()));
  }

  void LeaveUnmarkedResponse() {
    DieBeforeTheMark(Call(writer()).Add(kThings, "key", "once").Keep(key_));
  }

  const std::string key_ = std::string(kAnswerHashBytes, 'k');
  std::unique_ptr<support::FaultProxy> proxy_;
};

TEST_F(PlacedOutcomesTest, AProcedureThatMayNotCommitHasFailedAndSaysWhy) {
  Run("alter routine halo_place set search_path = public");
  const CommitOutcome outcome = Call(writer()).Add(kThings, "key", "refused").Commit().commit;
  EXPECT_EQ(outcome.kind, Kind::kFailed);
  EXPECT_THAT(outcome.why.ToString(), testing::HasSubstr("was altered with SET"));
  EXPECT_EQ(Value("select count(*) from halo_journal"), "1");
}

TEST_F(PlacedOutcomesTest, AConflictFailsAndBringsTheNews) {
  Call call(writer());
  ASSERT_OK(Place(other()));
  call.Add(kThings, "key", "").DependOn({.read_keys = {std::string("\0\0\0\3key", 7)}});
  const auto [commit, found, is_late] = call.Commit();
  EXPECT_EQ(commit.kind, Kind::kFailed);
  EXPECT_EQ(found.value().news.rows.size(), 1);
  EXPECT_FALSE(is_late);
  EXPECT_EQ(LastTxOf(other()), Tx{2});
}

TEST_F(PlacedOutcomesTest, ACallThatExpiresInTheQueueForTheLockIsLate) {
  writer_ = Open(support::Streams(), OptionsFor(url())).value();
  ASSERT_OK(writer().Begin(Soon()));  // This opens the connection for commits.
  Call call(writer());
  const auto lock = other().Begin(Soon()).value();
  const PlacedOutcome outcome = call.Add(kEvents, "", "").Commit();
  EXPECT_EQ(outcome.commit.kind, Kind::kFailed);
  EXPECT_TRUE(outcome.is_late);
}

TEST_F(PlacedOutcomesTest, ACallWhoseRowIsDroppedIsNotLate) {
  Run("create rule drops as on insert to halo_journal do instead nothing");
  const PlacedOutcome outcome = Call(writer()).Add(kEvents, "", "").Commit();
  EXPECT_EQ(outcome.commit.kind, Kind::kFailed);
  EXPECT_FALSE(outcome.is_late);
}

// From halo_append, each of these errors would mean that nothing was written.
TEST_F(PlacedOutcomesTest, AnErrorAtTheMarkIsNoFailure) {
  Tx last{1};
  for (const char* fault : {"raise disk_full", "raise lock_not_available",
                            "raise insufficient_privilege", "return null"}) {
    Call call(writer());
    Run(support::BeforeEachMark(fault));
    EXPECT_EQ(call.Add(kEvents, "", fault).Commit().commit.kind, Kind::kUnknown) << fault;
    EXPECT_EQ(LastTxOf(other()), last);
    Run("drop trigger before_mark on halo_durable");
    last = Next(last);
    EXPECT_EQ(call.Resolve().value(), last);
    EXPECT_EQ(LastTxOf(other()), last);
  }
}

TEST_F(PlacedOutcomesTest, ACallThatArrivesAfterAnothersWriteIsNotReportedAsFailed) {
  UseProxy();
  Call call(writer());
  proxy_->CutNextCommit(Cut::kHeld);
  ASSERT_EQ(call.Add(kEvents, "", "held").Commit().commit.kind, Kind::kUnknown);
  ASSERT_OK(Place(other()));
  EXPECT_THAT(call.Resolve(), support::StatusIs(absl::StatusCode::kUnavailable));
  proxy_->Release();
  ASSERT_TRUE(support::WaitFor([this] { return LastTxOf(other()) == Tx{3}; }, Soon()));
  EXPECT_EQ(call.Resolve().value(), Tx{3});
}

TEST_F(PlacedOutcomesTest, ACallThatWasReportedAsFailedWritesNothingWhenItArrives) {
  UseProxy();
  Call call(writer());
  proxy_->CutNextCommit(Cut::kHeld);
  const Deadline deadline = Deadline::After(std::chrono::milliseconds(300));
  ASSERT_EQ(call.Add(kEvents, "", "held").Commit(deadline).commit.kind, Kind::kUnknown);
  ASSERT_TRUE(support::WaitFor([&call] { return call.Resolve().ok(); }, Soon()));
  EXPECT_EQ(call.Resolve().value(), std::nullopt);
  proxy_->Release();
  // A call that writes nothing still repeats the last mark.
  EXPECT_TRUE(support::WaitFor([this] { return Value("select count(*) from halo_durable") == "3"; },
                               Soon()));
  EXPECT_EQ(Value("select count(*) from halo_journal"), "1");
}

TEST_F(PlacedOutcomesTest, OfTwoEqualAppendsTheDroppedOneFails) {
  UseProxy();
  Call dropped(writer());
  Call delivered(other());
  proxy_->CutNextCommit(Cut::kBefore);
  const Deadline deadline = Deadline::After(std::chrono::milliseconds(300));
  ASSERT_EQ(dropped.Add(kEvents, "", "same").Commit(deadline).commit.kind, Kind::kUnknown);
  DieBeforeTheMark(delivered.Add(kEvents, "", "same"));
  ASSERT_TRUE(support::WaitFor([&dropped] { return dropped.Resolve().ok(); }, Soon()));
  EXPECT_EQ(dropped.Resolve().value(), std::nullopt);
  EXPECT_EQ(delivered.Resolve().value(), Tx{2});
}

TEST_F(PlacedOutcomesTest, ACancelledWaitForTheStandbyIsNoSuccess) {
  UseOwnCluster();
  NameStandby("absent");
  Call call(writer());
  call.Add(kEvents, "", "unreplicated");
  WithCancelledWaits([&call] { EXPECT_EQ(call.Commit().commit.kind, Kind::kUnknown); });
  WithCancelledWaits([&call] {
    EXPECT_THAT(call.Resolve(), support::StatusIs(absl::StatusCode::kUnavailable,
                                                  testing::HasSubstr("no standby confirmed")));
  });
  NameStandby("");
  EXPECT_EQ(call.Resolve().value(), Tx{2});
}

// Each further call would keep another connection that readers need.
TEST_F(PlacedOutcomesTest, NoCallBeginsWhileAnAbandonedOneWaitsForTheStandby) {
  UseOwnCluster();
  NameStandby("absent");
  const Deadline deadline = Deadline::After(std::chrono::milliseconds(500));
  ASSERT_EQ(Call(writer()).Add(kEvents, "", "").Commit(deadline).commit.kind, Kind::kUnknown);
  const auto can_place = [this] { return Call(writer(), support::EndsOf(writer())).has_begun(); };
  EXPECT_FALSE(can_place());
  NameStandby("");
  EXPECT_TRUE(support::WaitFor([&] { return writer().Begin(Soon()).ok() && can_place(); }, Soon()));
}

TEST_F(PlacedOutcomesTest, AGuessDoesNotReturnAnUnmarkedResponse) {
  LeaveUnmarkedResponse();
  const auto retry = [this] {
    support::EndsOf(other());
    const Question assumed{.after = support::FromTheStart(), .answers = {key_}};
    return other().BeginOptimistic()->CommitIf(assumed, {}, {}, Soon(), [] {});
  };
  const OptimisticOutcome early = retry();
  EXPECT_EQ(early.commit.kind, Kind::kFailed);
  EXPECT_FALSE(early.found.has_value());
  Run("select halo_mark_last()");
  EXPECT_EQ(retry().found.value().answers.size(), 1);
}

TEST_F(PlacedOutcomesTest, ARetryUnderTheLockMarksTheResponseThatItFinds) {
  LeaveUnmarkedResponse();
  const Question question{.after = support::FromTheStart(), .answers = {key_}};
  const auto state = other().BeginAsking(question, Soon()).value()->Read(question);
  EXPECT_EQ(state.value().answers.size(), 1);
  EXPECT_EQ(state.value().news.rows.size(), 2);
  EXPECT_EQ(LastTxOf(other()), Tx{2});
}

TEST_F(PlacedOutcomesTest, APlacedRetryMarksTheResponseThatItFinds) {
  LeaveUnmarkedResponse();
  const auto [commit, found, is_late] =
      Call(other()).Add(kThings, "key", "once").Keep(key_).Commit();
  EXPECT_EQ(commit.kind, Kind::kFailed);
  EXPECT_EQ(found.value().answers.size(), 1);
  EXPECT_EQ(found.value().news.rows.size(), 1);
  EXPECT_EQ(LastTxOf(other()), Tx{2});
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
