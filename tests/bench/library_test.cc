// The part `processes` of `./dev bench library`. No test looks at a figure.

#include <algorithm>
#include <filesystem>

#include <gmock/gmock.h>

#include "tests/support/private_directory.h"
#include "tests/support/process.h"

namespace bench {
namespace {

support::Finished RunProcessesBench(std::vector<std::string> flags) {
  flags.insert(flags.begin(), {HALO_LIBRARY_BENCH, "--only", "processes", "--smoke"});
  return support::RunProcess({flags}, engine::Deadline::After(std::chrono::minutes(4))).value();
}

class LibraryBenchTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!std::filesystem::exists(HALO_PEERS "/node_modules")) {
      GTEST_SKIP() << "npm has not installed message-db";
    }
  }
};

TEST_F(LibraryBenchTest, EveryLoadRunsBesideMessageDbAndAnotherBuild) {
  const support::Finished smoke =
      RunProcessesBench({"--loads", "any,own,orders,shared,pinned,p99,busy-feed", "--shapes", "2x2",
                         "--standby", "yes", "--against", HALO_WORKER});
  ASSERT_EQ(smoke.exit.code, 0) << smoke.err;
  // The table has two lines above its rows, and each line has ten bars. A load with a rate has
  // two more rows, for processor time.
  EXPECT_EQ(std::ranges::count(smoke.out, '|'), (2 + 5 * 4 + 2 * 2) * 10) << smoke.out;
  EXPECT_THAT(smoke.out, testing::HasSubstr("| own account, 2x2, standby | message-db |"));
  EXPECT_THAT(smoke.out, testing::HasSubstr("| orders, 2x2, standby | the other build |"));
}

TEST_F(LibraryBenchTest, AStallIsComparedWithTheTimeBeforeIt) {
  const support::Finished smoke =
      RunProcessesBench({"--loads", "mixed", "--shapes", "2x1", "--delay", "5", "--stalls",
                         "lock,standby,disk", "--subscribe", "yes", "--standby", "yes"});
  ASSERT_EQ(smoke.exit.code, 0) << smoke.err;
  EXPECT_EQ(std::ranges::count(smoke.out, '|'), (2 + 3) * 10) << smoke.out;
  EXPECT_THAT(smoke.out, testing::HasSubstr("2x1, 5 ms, subscribers, standby, after a stall of the "
                                            "disk | before the stall |"));
}

TEST_F(LibraryBenchTest, FailsIfAnAcknowledgedWriteIsNotStored) {
  const auto directory = support::PrivateDirectory::Make().value();
  const std::string worker =
      directory->Write("worker", "#!/bin/sh\n[ $1 = count ] || printf 'ready\\nkey a 1\\n'\n")
          .value();
  std::filesystem::permissions(worker, std::filesystem::perms::owner_all);
  const support::Finished smoke =
      RunProcessesBench({"--shapes", "1x1", "--standby", "no", "--against", worker});
  EXPECT_EQ(smoke.exit.code, 1);
  EXPECT_THAT(smoke.err, testing::HasSubstr(worker + " did not store exactly the acknowledged"));
}

TEST(LibraryBenchFlagsTest, FlagsThatWouldMisleadAreRefused) {
  const std::pair<std::vector<std::string>, std::string> cases[] = {
      {{"--loads", "own,order"}, "no load 'order'"},
      {{"--shapes", "3x0"}, "must be like 3x8"},
      {{"--standby", "maybe"}, "yes or no"},
      {{"--stalls", "lock,net"}, "no stall 'net'"},
      {{"--delay", "0"}, "--delay must be"},
      {{"--seconds", "0"}, "--seconds must be"},
      {{"--against", "/"}, "/ is not a program"},
      {{"--shapes", "3x8", "--only", "open"}, "only for the part processes"},
      {{"--rounds"}, "--rounds lacks its value"}};
  for (const auto& [flags, cause] : cases) {
    const support::Finished refused = RunProcessesBench(flags);
    EXPECT_EQ(refused.exit.code, 2);
    EXPECT_THAT(refused.err, testing::HasSubstr(cause));
  }
}

}  // namespace
}  // namespace bench
