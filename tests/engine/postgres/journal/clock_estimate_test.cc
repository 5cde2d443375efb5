#include "engine/postgres/journal/clock_estimate.h"

#include <gtest/gtest.h>

namespace engine::postgres::inline libhalo {
namespace {

Duration Micros(std::int64_t count) {
  return std::chrono::microseconds(count);
}

TEST(ClockEstimateTest, TheQuickestRoundTripsSetTheBounds) {
  ClockEstimate estimate;  // The store's clock is 5,000 µs ahead.
  estimate.Add({Micros(0), {5010}, Micros(400)});
  estimate.Add({Micros(400), {5790}, Micros(800)});
  EXPECT_NEAR(estimate.Earliest(Micros(800)).micros, 5790, 2);
  EXPECT_NEAR(estimate.Latest(Micros(800)).micros, 5810, 2);
}

TEST(ClockEstimateTest, TheBoundsHoldAClockThatDrifts) {
  for (const std::int64_t parts_per_million : {-900, 0, 900}) {
    const auto store = [&](std::int64_t now) { return now + now * parts_per_million / 1'000'000; };
    ClockEstimate estimate;
    for (std::int64_t sent = 0; sent < 10'000'000; sent += 9000) {
      const std::int64_t way = 5 + sent % 700;
      estimate.Add({Micros(sent), {store(sent + way)}, Micros(sent + 2 * way)});
      ASSERT_LE(estimate.Earliest(Micros(sent + 8000)).micros, store(sent + 8000));
      ASSERT_GE(estimate.Latest(Micros(sent + 8000)).micros, store(sent + 8000));
    }
  }
}

TEST(ClockEstimateTest, AClockThatWasSetReplacesTheBounds) {
  for (const std::int64_t step : {-3'000'000, 3'000'000}) {
    ClockEstimate estimate;
    estimate.Add({Micros(0), {50}, Micros(100)});
    estimate.Add({Micros(100), {150 + step}, Micros(200)});
    EXPECT_NEAR(estimate.Earliest(Micros(200)).micros, 150 + step, 2);
    EXPECT_NEAR(estimate.Latest(Micros(200)).micros, 250 + step, 2);
  }
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
