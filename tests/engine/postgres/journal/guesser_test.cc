#include "engine/postgres/journal/guesser.h"

#include <gtest/gtest.h>

#include "engine/backend/append_check.h"
#include "tests/support/row_builder.h"

namespace engine::postgres::inline libhalo {
namespace {

class GuesserTest : public testing::Test {
 protected:
  static constexpr Duration kLong = std::chrono::hours(1);

  GuesserTest() {
    guesser().SawLocked(EndsAt(Tx{0}));
    SampleClock(Duration::zero());
  }
  AllTails EndsAt(Tx last_tx) const {
    AllTails ends;
    ends.tails = EmptyTails(catalogue_);
    ends.last_tx = last_tx;
    ends.origin = {"ours"};
    return ends;
  }
  void SampleClock(Duration ago, const Origin& origin = {"ours"}) {
    const Duration then = SystemClock().SinceBoot() - ago;
    guesser().SawClock(origin, {then, SystemClock().Now(), then});
  }
  Guesser& guesser() { return guesser_; }

 private:
  const Catalogue catalogue_ = support::Streams();
  Guesser guesser_{catalogue_, std::chrono::seconds(10)};
};

TEST_F(GuesserTest, RowsOfTheSameServerMoveTheEndsOnlyForward) {
  support::RowBuilder builder(StateOf(EndsAt(Tx{0})));
  builder.Add(support::kAudit, "", "first").Add(support::kAudit, "", "second");
  const std::vector<Record> rows = builder.rows();
  guesser().SawRows({"theirs"}, rows);
  EXPECT_EQ(guesser().last_tx(), Tx{0});
  guesser().SawRows({"ours"}, rows);
  guesser().SawRows({"ours"}, std::span(rows).first(1));
  EXPECT_EQ(guesser().Current().value().ends.tails[0].last_payload.view(), "second");
  EXPECT_EQ(guesser().ChainBeside({{support::kThings}}),
            (StreamCursor{support::kAudit, Position{2}, rows[1].digest}));
  EXPECT_EQ(guesser().ChainBeside({{support::kAudit}}), std::nullopt);
}

TEST_F(GuesserTest, OnlyTheLockShowsThatTheJournalHasShrunk) {
  guesser().SawEnds(EndsAt(Tx{5}));
  guesser().SawEnds(EndsAt(Tx{4}));
  EXPECT_EQ(guesser().last_tx(), Tx{5});
  guesser().SawLocked(EndsAt(Tx{4}));
  EXPECT_EQ(guesser().last_tx(), Tx{4});
}

TEST_F(GuesserTest, AGuessNeedsARecentClockOfTheSameServer) {
  EXPECT_TRUE(guesser().Current());
  SampleClock(kLong);
  EXPECT_FALSE(guesser().Current());
  SampleClock(Duration::zero(), {"theirs"});
  EXPECT_FALSE(guesser().Current());
}

TEST_F(GuesserTest, OneMissOfALargeBatchEndsTheGuessing) {
  guesser().NoteAttempt(false, kLong, 100);
  EXPECT_TRUE(guesser().Current());
  guesser().NoteAttempt(true, kLong, 100);
  EXPECT_FALSE(guesser().Current());
}

TEST_F(GuesserTest, ThereIsNoGuessWhileOtherWritersKeepComingFirst) {
  // No attempt can have begun before the machine started.
  guesser().NoteLockedAttempt(true, SystemClock().SinceBoot());
  guesser().NoteAttempt(true, kLong);
  EXPECT_TRUE(guesser().Current());
  guesser().NoteAttempt(true, kLong);
  EXPECT_FALSE(guesser().Current());
  guesser().NoteLockedAttempt(true, kLong);
  EXPECT_FALSE(guesser().Current());
  guesser().NoteLockedAttempt(false, kLong);
  EXPECT_TRUE(guesser().Current());
}

TEST_F(GuesserTest, AGuessThatFindsTheLockBusyEndsTheGuessing) {
  guesser().NoteBusyLock(kLong);
  EXPECT_FALSE(guesser().Current());
  EXPECT_TRUE(guesser().Latest());
}

TEST_F(GuesserTest, APlacedCallLivesLongerAfterSlowOnesButAtMostForASecond) {
  using std::chrono::milliseconds;
  const Catalogue streams = support::Streams();
  Guesser usual(streams, milliseconds(50));
  const auto lifetime = [&] {
    usual.SawLocked(EndsAt(Tx{0}));
    usual.SawClock({"ours"}, {SystemClock().SinceBoot(), {}, SystemClock().SinceBoot()});
    const Guess guess = usual.Latest().value();
    return guess.placed_lifetime == guess.lifetime ? Duration::zero() : guess.placed_lifetime;
  };
  EXPECT_EQ(lifetime(), Duration::zero());
  usual.NotePlacedCall(milliseconds(200));
  EXPECT_EQ(lifetime(), milliseconds(800));
  usual.NotePlacedCall(kLong);
  EXPECT_EQ(lifetime(), milliseconds(1000));
  for (int i = 0; i < 40; ++i) {
    usual.NotePlacedCall(milliseconds(1));
  }
  EXPECT_EQ(lifetime(), Duration::zero());
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
