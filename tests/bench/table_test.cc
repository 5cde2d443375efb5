#include "bench/targets/table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace bench {
namespace {

TEST(BenchTableTest, TheMedianRatioIsJudgedInTheDirectionOfItsMeasure) {
  const std::vector<Round> twice = {{1, 1}, {4, 2}, {900, 100}};
  EXPECT_FALSE(MissesMust({{"", "", Measure::kRate, 2}, twice}));
  EXPECT_TRUE(MissesMust({{"", "", Measure::kRate, 2.1}, twice}));
  EXPECT_FALSE(MissesMust({{"", "", Measure::kTime, 2}, twice}));
  EXPECT_TRUE(MissesMust({{"", "", Measure::kTime, 1.9}, twice}));
  EXPECT_FALSE(MissesMust({{"", "", Measure::kTime}, twice}));
}

TEST(BenchTableTest, ARowShowsMediansSpreadAndVerdict) {
  const std::vector<Round> rounds = {{12'345, 5000}, {9000, 6000}, {15'000, 5000}};
  EXPECT_THAT(
      TableOf({{{"put", "etcd", Measure::kRate, 2, 4}, rounds},
               {{"put", "etcd", Measure::kRate, 1, 2}, rounds},
               {{"read", "copy", Measure::kTime, 2, 1.2}, rounds}}),
      testing::EndsWith(
          "| put | etcd | 12,300/s | 5,000/s | 2.47 | 1.50 to 3.00 | ≥ 2 | ≥ 4 | must met |\n"
          "| put | etcd | 12,300/s | 5,000/s | 2.47 | 1.50 to 3.00 | ≥ 1 | ≥ 2 | aim met |\n"
          "| read | copy | 12.3 ms | 5 ms | 2.47 | 1.50 to 3.00 | ≤ 2 | ≤ 1.2 | MISSED |\n"));
}

TEST(BenchTableTest, MissesWhenOverATenthSlowerThanTheOtherBuild) {
  const std::vector<Row> rows = AgainstOtherBuild({{{"near", "etcd"}, {{91, 1000, 100}}},
                                                   {{"alone", "etcd"}, {{1, 1}}},
                                                   {{"slow", "etcd"}, {{89, 1, 100}}}});
  ASSERT_EQ(rows.size(), 2U);
  EXPECT_FALSE(MissesMust(rows[0]));
  EXPECT_TRUE(MissesMust(rows[1]));
}

}  // namespace
}  // namespace bench
