// The program behind `./dev bench`. No test looks at a figure.

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/process.h"

namespace bench {
namespace {

support::Finished RunBench(std::vector<std::string> flags) {
  flags.insert(flags.begin(), HALO_TARGETS_BENCH);
  return support::RunProcess({flags}, engine::Deadline::After(std::chrono::minutes(10))).value();
}

TEST(BenchSmokeTest, EveryComparisonRunsAndVerifiesItsJournal) {
  const support::Finished smoke = RunBench({"--smoke"});
  ASSERT_EQ(smoke.exit.code, 0) << smoke.err;
  // Each table has two lines above its rows, and each line has ten bars.
  EXPECT_EQ(std::ranges::count(smoke.out, '|'), (2 + 10 + 2 + 13) * 10) << smoke.out;
  for (const char* text : {"| three etcd members |", "| HyperFleet's own tables |",
                           "catch-up of 100 records behind the pooler |"}) {
    EXPECT_THAT(smoke.out, testing::HasSubstr(text));
  }
  EXPECT_THAT(smoke.out, testing::HasSubstr("Every journal was verified"));
}

TEST(BenchSmokeTest, FlagsThatWouldMisleadAreRefused) {
  const std::pair<std::vector<std::string>, std::string> cases[] = {
      {{"--rounds", "4"}, "at least 5"},
      {{"--smoke", "--check"}, "measures nothing that"},
      {{"--only", "nonsense"}, "no row's work contains"},
      {{"--only"}, "a flag without its value: --only"}};
  for (const auto& [flags, cause] : cases) {
    const support::Finished refused = RunBench(flags);
    EXPECT_EQ(refused.exit.code, 2);
    EXPECT_THAT(refused.err, testing::HasSubstr(cause));
  }
}

}  // namespace
}  // namespace bench
