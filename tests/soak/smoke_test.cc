#include <gmock/gmock.h>

#include "tests/support/process.h"
#include "tests/support/status_matchers.h"

namespace soak {
namespace {

// This seed sets the clock of Postgres back before writes are lost, and two replicas come late.
TEST(SoakSmokeTest, AShortSoakEndsClean) {
  ASSERT_OK_AND_ASSIGN(
      const support::Finished soak,
      support::RunProcess(
          {.argv = {SOAK_PROGRAM, "--seed=579186743", "--steps=4", "--fault-seconds=1",
                    "--rate=100", "--faults=kill-replica,step-clock,failover,failover-async"}},
          engine::Deadline::After(std::chrono::minutes(5))));
  EXPECT_EQ(soak.exit.code, 0) << soak.out << soak.err;
  EXPECT_THAT(soak.out, testing::ContainsRegex("Operations: [1-9][0-9]+ answered"));
  EXPECT_THAT(soak.out, testing::HasSubstr("| `failover-async` | 1 |"));
}

}  // namespace
}  // namespace soak
