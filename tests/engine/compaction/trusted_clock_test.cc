#include "engine/compaction/trusted_clock.h"

#include <gmock/gmock.h>

#include "engine/memory/memory.h"
#include "tests/support/clocks.h"
#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

// The fixture is the replica's clock.
class TrustedClockTest : public testing::Test, public Clock {
 public:
  Timestamp Now() const override { return local_time.Now(); }
  Duration SinceBoot() const override { return boot_time.SinceBoot(); }

 protected:
  static constexpr std::chrono::days kMonth{30};

  void SetUp() override {
    Restart();
    ASSERT_OK(clock->Now());
  }
  void Restart() { clock = std::make_unique<TrustedClock>(store, std::nullopt, *this); }
  void Jump(Duration by) {
    store_time.Advance(by);
    local_time.Advance(by);
  }
  void Pass(Duration time) {
    Jump(time);
    boot_time.Advance(time);
  }
  bool IsPaused() { return absl::IsOutOfRange(clock->Now().status()); }
  void RunFor(std::chrono::minutes time) {
    for (; time.count() > 0; --time) {
      Pass(std::chrono::minutes(1));
      clock->Now().IgnoreError();
    }
  }

  support::HandClock boot_time;
  support::WallClock store_time{SystemClock().Now()};
  support::WallClock local_time{store_time.Now()};
  const std::unique_ptr<Engine> memory = memory::Open({}, store_time);
  ClockStore store = ClockStore::Of(*memory);
  std::unique_ptr<TrustedClock> clock;
};

TEST_F(TrustedClockTest, ReturnsTheEarlierClock) {
  local_time.Advance(-kClockTolerance);
  EXPECT_EQ(clock->Now().value(), local_time.Now());
  local_time.Advance(kMonth);
  EXPECT_EQ(clock->Now().value(), store_time.Now());
}

TEST_F(TrustedClockTest, GoesOnAfterSleepAndAfterAShortRestart) {
  Pass(kMonth);
  EXPECT_FALSE(IsPaused());
  Pass(kClockTolerance);
  Restart();
  EXPECT_FALSE(IsPaused());
}

TEST_F(TrustedClockTest, PausesUntilTheClockIsBack) {
  for (const auto jump : {kMonth, -kMonth}) {
    Jump(jump);
    EXPECT_TRUE(IsPaused());
    Pass(std::chrono::hours(1));
    EXPECT_TRUE(IsPaused());
    Restart();
    EXPECT_TRUE(IsPaused());
    Jump(-jump);
    EXPECT_FALSE(IsPaused());
  }
}

TEST_F(TrustedClockTest, PausesAnHourForEachDayOfDowntime) {
  Pass(kMonth);
  Restart();
  EXPECT_TRUE(IsPaused());
  RunFor(std::chrono::hours(29));
  EXPECT_TRUE(IsPaused());
  Restart();
  EXPECT_TRUE(IsPaused());
  RunFor(std::chrono::hours(1));
  EXPECT_FALSE(IsPaused());
  Jump(std::chrono::hours(1));
  EXPECT_TRUE(IsPaused());
}

TEST_F(TrustedClockTest, DoesNotCountSleepTowardsALaterPause) {
  Jump(std::chrono::hours(-1));
  EXPECT_TRUE(IsPaused());
  Jump(std::chrono::hours(1));
  Pass(kMonth);
  Jump(kMonth);
  EXPECT_TRUE(IsPaused());
}

TEST_F(TrustedClockTest, NeverTrustsAStoreThatIsAheadOfTheReplica) {
  store_time.Advance(kMonth);
  EXPECT_TRUE(IsPaused());
  Pass(kMonth);
  clock->Confirm(store_time.Now());
  EXPECT_TRUE(IsPaused());
}

TEST_F(TrustedClockTest, AConfirmationReachesOtherReplicasAndCoversNoLaterJump) {
  Jump(kMonth);
  EXPECT_TRUE(IsPaused());
  TrustedClock other(store, std::nullopt, *this);
  other.Confirm(Now());
  EXPECT_OK(other.Now());
  EXPECT_FALSE(IsPaused());
  Jump(kMonth);
  EXPECT_FALSE(other.Now().ok());
}

TEST_F(TrustedClockTest, FailsWhenTheCheckpointCannotBeReadButNotWhenItCannotBeSaved) {
  store.save_checkpoint = [](const auto&, auto) { return absl::ResourceExhaustedError("full"); };
  Restart();
  EXPECT_OK(clock->Now());
  store.load_checkpoint = [](auto) { return absl::UnavailableError("away"); };
  Restart();
  EXPECT_TRUE(absl::IsUnavailable(clock->Now().status()));
}

TEST_F(TrustedClockTest, TheLastWriteStandsInForADamagedCheckpoint) {
  for (const auto age : {kMonth, -kMonth}) {
    ASSERT_OK(store.save_checkpoint("{", Deadline::Infinite()));
    clock = std::make_unique<TrustedClock>(store, Now(), *this);
    Jump(age);
    EXPECT_EQ(IsPaused(), age == kMonth);
  }
}

}  // namespace
}  // namespace engine::inline libhalo
