#include <string>

#include <gtest/gtest.h>

#include "tests/support/postgres.h"
#include "tests/support/status_matchers.h"

namespace released {
namespace {

TEST(ReleasedHeadersTest, ProgramOfTheFirstReleaseRunsOnEveryBackend) {
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  ASSERT_OK_AND_ASSIGN(const std::string url, support::SharedCluster().CreateDatabase("headers"));
  EXPECT_OK(
      support::RunToSuccess({.argv = {HALO_RELEASED_PROGRAM, directory->path() + "/data", url}},
                            engine::Deadline::After(std::chrono::minutes(2))));
}

}  // namespace
}  // namespace released
