#include <gmock/gmock.h>

#include "tests/support/process.h"
#include "tests/support/status_matchers.h"

namespace soak {
namespace {

TEST(SoakAdministratorTest, EachOperationEndsClean) {
  const std::string operations =
      "empty-database,go-back,hold-snapshot,logical-move,restore-twice,rewrite-table";
  ASSERT_OK_AND_ASSIGN(const support::Finished soak,
                       support::RunProcess({.argv = {SOAK_PROGRAM, "--seed=1", "--steps=6",
                                                     "--fault-seconds=2", "--faults", operations}},
                                           engine::Deadline::After(std::chrono::minutes(15))));
  EXPECT_EQ(soak.exit.code, 0) << soak.out << soak.err;
  EXPECT_THAT(soak.out,
              testing::HasSubstr("Administrator: 1 empty-database, 1 go-back, 1 hold-snapshot, "
                                 "1 logical-move, 1 restore-twice, 1 rewrite-table."));
}

}  // namespace
}  // namespace soak
