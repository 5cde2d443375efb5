#include "bench/growth/series.h"

#include <gtest/gtest.h>

namespace bench {
namespace {

// From 10 to 1,000, n log n grows 300-fold.
TEST(GrowthSeriesTest, TimeAndMemoryAreHeldAgainstNLogN) {
  EXPECT_FALSE(GrowsTooFast({"", "", {{10, 1, 1}, {1000, 299, 299}}}));
  EXPECT_TRUE(GrowsTooFast({"", "", {{10, 1, 1}, {1000, 301, 1}}}));
  EXPECT_TRUE(GrowsTooFast({"", "", {{10, 1, 1}, {1000, 1, 301}}}));
}

}  // namespace
}  // namespace bench
