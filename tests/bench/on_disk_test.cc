// `./dev bench on-disk`, on a small journal. No test looks at a figure.

#include <filesystem>

#include <gmock/gmock.h>

#include "tests/support/process.h"

namespace bench {
namespace {

TEST(OnDiskBenchTest, EachPartReplaysTheCopiedJournalAndPrintsItsRows) {
  if (!std::filesystem::exists(HALO_ON_DISK_BENCH)) {
    GTEST_SKIP() << "this build has no RocksDB";
  }
  for (const auto& [part, row] : {std::pair("near", "| 64 writers of new keys | in memory |"),
                                  std::pair("far", "far apart | in memory |"),
                                  std::pair("growth", "| an old key | a tenth of the events |")}) {
    const support::Finished run =
        support::RunProcess(
            {{HALO_ON_DISK_BENCH, "--only", part, "--events", "5000", "--rounds", "1"}},
            engine::Deadline::After(std::chrono::minutes(4)))
            .value();
    EXPECT_THAT(run.out, testing::HasSubstr(row)) << run.err;
  }
}

}  // namespace
}  // namespace bench
