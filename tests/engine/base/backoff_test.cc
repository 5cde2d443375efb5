#include "engine/base/backoff.h"

#include <chrono>
#include <cstdint>

#include <gtest/gtest.h>

namespace engine::inline libhalo {
namespace {

TEST(BackoffTest, APauseStartsAtTheFirstAndDoublesUpToTheLongest) {
  int pause = 0;
  int failures = 0;
  for (const int expected : {15, 30, 60, 100, 100}) {
    pause = NextPause(pause, 15, 100);
    EXPECT_EQ(pause, expected);
    EXPECT_EQ(NthPause(++failures, 15, 100), expected);
  }
}

TEST(BackoffTest, TheLongestPauseLimitsTheFirstToo) {
  for (const int longest : {0, 10}) {
    EXPECT_EQ(NextPause(0, 15, longest), longest);
    EXPECT_EQ(NthPause(1, 15, longest), longest);
  }
}

TEST(BackoffTest, AnyNumberOfFailuresGivesAPauseWithinTheLimits) {
  const std::chrono::nanoseconds first = std::chrono::seconds(15);
  const std::chrono::nanoseconds longest = std::chrono::minutes(15);
  EXPECT_EQ(NthPause(0, first, longest), first);
  EXPECT_EQ(NthPause(INT64_MAX, first, longest), longest);
}

}  // namespace
}  // namespace engine::inline libhalo
