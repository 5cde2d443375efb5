// The program behind `./dev bench fleet`. No test looks at a time.

#include <gmock/gmock.h>

#include "tests/support/process.h"

namespace bench {
namespace {

support::Finished RunFleetBench(const std::vector<std::string>& env) {
  return support::RunProcess({.argv = {HALO_FLEET_BENCH}, .env = env},
                             engine::Deadline::After(std::chrono::minutes(4)))
      .value();
}

// No server answers an hour's requests in 42 ms.
TEST(FleetBenchTest, SendsAnHoursRequestsAndFailsWhenItIsLate) {
  const support::Finished run =
      RunFleetBench({"BENCH_PARTS=days", "HALO_BENCH_CLUSTERS=2", "HALO_BENCH_HOURS=1",
                     "HALO_BENCH_DAY_SECONDS=1", "BENCH_PLOT=/dev/null"});
  // Six adapters report 360 times for the failing cluster, and twice for the other.
  EXPECT_THAT(run.out, testing::HasSubstr("| 1 | 2,172 |")) << run.err;
  EXPECT_THAT(run.out, testing::ContainsRegex("\n2,880 searches, [1-9][0-9,]* watch events"));
  EXPECT_THAT(run.err, testing::HasSubstr("raise HALO_BENCH_DAY_SECONDS"));
  EXPECT_EQ(run.exit.code, 1);
}

TEST(FleetBenchTest, FailsWhenAPartIsUnknown) {
  const support::Finished run = RunFleetBench({"BENCH_PARTS=start,strat"});
  EXPECT_THAT(run.err, testing::HasSubstr("BENCH_PARTS must list some of memory,start,"));
  EXPECT_EQ(run.exit.code, 2);
}

TEST(FleetBenchTest, FailsWhenAPayloadIsMissing) {
  const support::Finished run = RunFleetBench({"BENCH_PAYLOADS=/nonexistent"});
  EXPECT_THAT(run.err, testing::HasSubstr("/nonexistent/cluster.json is unreadable"));
  EXPECT_EQ(run.exit.code, 1);
}

}  // namespace
}  // namespace bench
