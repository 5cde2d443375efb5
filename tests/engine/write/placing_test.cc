#include "engine/write/placing.h"

#include <gtest/gtest.h>

#include "engine/write/way.h"

namespace engine::inline libhalo {
namespace {

class PlacingPolicyTest : public testing::Test {
 protected:
  static Duration At(int ms) { return std::chrono::hours(1) + std::chrono::milliseconds(ms); }

  // Returns the pin of a batch for which no way has been tried.
  Pin Choose(Tx newest, Duration now) {
    const auto [way, pin] = ChooseWay({}, &policy, newest, now);
    EXPECT_EQ(way, pin == Pin::kNone ? CommitWay::kPlaced : CommitWay::kGuessed);
    return pin;
  }

  PlacingPolicy policy;
};

TEST_F(PlacingPolicyTest, NeitherOldRowsNorItsOwnAreAnotherWriter) {
  EXPECT_EQ(Choose(Tx{100}, At(0)), Pin::kAlone);
  policy.NoteCommit(Tx{101}, Tx{105}, At(1));
  EXPECT_EQ(Choose(Tx{100}, At(2)), Pin::kAlone) << "the view may lack the last batch";
  policy.NoteCommit(Tx{106}, Tx{106}, At(3));
  EXPECT_EQ(Choose(Tx{106}, At(4)), Pin::kAlone);
}

TEST_F(PlacingPolicyTest, PlacesForASecondAfterTheViewHasShownAnotherWriter) {
  EXPECT_EQ(Choose(Tx{1}, At(0)), Pin::kAlone);
  EXPECT_EQ(Choose(Tx{2}, At(10)), Pin::kNone);
  policy.NoteCommit(Tx{3}, Tx{3}, At(500));
  EXPECT_EQ(Choose(Tx{3}, At(1009)), Pin::kNone);
  EXPECT_EQ(Choose(Tx{3}, At(1010)), Pin::kAlone);
}

TEST_F(PlacingPolicyTest, AGapBeforeItsOwnCommitIsAnotherWriter) {
  policy.NoteCommit(Tx{1}, Tx{1}, At(0));
  policy.NoteCommit(Tx{3}, Tx{4}, At(10));
  EXPECT_EQ(Choose(Tx{4}, At(1009)), Pin::kNone);
  EXPECT_EQ(Choose(Tx{4}, At(1010)), Pin::kAlone);
}

TEST_F(PlacingPolicyTest, ConflictsPauseItFor50MsAlthoughOthersGoOnWriting) {
  policy.NoteCommit(Tx{1}, Tx{1}, At(0));
  policy.NoteConflicts(At(10));
  EXPECT_EQ(Choose(Tx{2}, At(10)), Pin::kConflict);
  policy.NoteCommit(Tx{4}, Tx{4}, At(50));
  EXPECT_EQ(Choose(Tx{5}, At(59)), Pin::kConflict);
  EXPECT_EQ(Choose(Tx{6}, At(60)), Pin::kNone);
}

TEST_F(PlacingPolicyTest, NoticesOtherWritersInAJournalThatARestoreHasShortened) {
  policy.NoteCommit(Tx{100}, Tx{100}, At(0));
  policy.NoteCommit(Tx{10}, Tx{10}, At(10));
  EXPECT_EQ(Choose(Tx{10}, At(20)), Pin::kAlone);
  EXPECT_EQ(Choose(Tx{11}, At(30)), Pin::kNone);
}

TEST_F(PlacingPolicyTest, AWayThatCannotTakeTheBatchLeadsDownToTheLockAndTheReasonStays) {
  using enum WayResult::Kind;
  policy.NoteCommit(Tx{1}, Tx{1}, At(0));
  const auto after = [this](WayResult last) {
    const auto [way, pin] = ChooseWay(last, &policy, Tx{2}, At(10));
    return std::pair(way, pin);
  };
  EXPECT_EQ(after({kDone, Pin::kTime}), std::pair(CommitWay::kPlaced, Pin::kNone));
  EXPECT_EQ(after({kBatchIsPinned, Pin::kTime}), std::pair(CommitWay::kGuessed, Pin::kTime));
  EXPECT_EQ(after({kCannotPlaceNow}), std::pair(CommitWay::kGuessed, Pin::kOther));
  EXPECT_EQ(after({kCannotGuessNow, Pin::kTime}), std::pair(CommitWay::kLocked, Pin::kTime));
  EXPECT_EQ(after({kNeedsLock, Pin::kAlone}), std::pair(CommitWay::kLocked, Pin::kAlone));
  EXPECT_EQ(after({kNeedsLock}), std::pair(CommitWay::kLocked, Pin::kConflict));
}

}  // namespace
}  // namespace engine::inline libhalo
