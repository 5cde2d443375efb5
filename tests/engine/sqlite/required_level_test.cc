// The format of a data directory says whether older releases may open it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/file/restore.h"
#include "engine/lineage.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::inline halo::file {
namespace {

class RequiredLevelTest : public testing::Test {
 protected:
  void WriteFormat2() const {
    AppendEvent(*data_.Open(), "old");
    data_.Sql("pragma user_version = 2");
  }
  std::string StoredFormat() const { return data_.Sql("pragma user_version").at(0); }

  DataDirectory data_;
};

TEST_F(RequiredLevelTest, NewDirectoryRefusesOlderReleases) {
  EXPECT_EQ(data_.Open()->required_level(), kLineageLevel);
  EXPECT_EQ(StoredFormat(), "3");
}

TEST_F(RequiredLevelTest, KeepsFormatUntilLevelIsRequired) {
  WriteFormat2();
  const auto engine = data_.Open();
  AppendEvent(*engine, "new");
  EXPECT_OK(engine->RequireLevel(0, support::Soon()));
  EXPECT_THAT(engine->RequireLevel(kLineageLevel + 1, support::Soon()),
              support::StatusIs(absl::StatusCode::kInvalidArgument));
  EXPECT_THAT(OpenReadOnly(data_.path()).value()->RequireLevel(kLineageLevel, support::Soon()),
              support::StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_EQ(engine->required_level(), 0);
  EXPECT_EQ(StoredFormat(), "2");

  for (const std::uint32_t level : {kLineageLevel, kLineageLevel, 0U}) {
    EXPECT_OK(engine->RequireLevel(level, support::Soon()));
    EXPECT_EQ(engine->required_level(), kLineageLevel);
    EXPECT_EQ(StoredFormat(), "3");
  }
  EXPECT_EQ(OpenReadOnly(data_.path()).value()->required_level(), kLineageLevel);
}

TEST_F(RequiredLevelTest, KeepsFormatWhenDiskIsFull) {
  WriteFormat2();
  FaultyDisk disk;
  Options options = data_.options();
  options.disk = &disk;
  const auto engine = data_.Open(options);
  disk.Arm(1, 0, ENOSPC, /*syncs=*/false);
  EXPECT_FALSE(engine->RequireLevel(kLineageLevel, support::Soon()).ok());
  EXPECT_EQ(engine->required_level(), 0);
  EXPECT_EQ(StoredFormat(), "2");
  EXPECT_OK(engine->RequireLevel(kLineageLevel, support::Soon()));
  EXPECT_EQ(StoredFormat(), "3");
}

TEST_F(RequiredLevelTest, RestoreBringsBackFormatOfBackup) {
  WriteFormat2();
  ASSERT_OK(Backup(data_.path(), data_.path() + "2"));
  ASSERT_OK(data_.Open()->RequireLevel(kLineageLevel, support::Soon()));
  ASSERT_OK(Backup(data_.path(), data_.path() + "3"));
  for (const char* format : {"2", "3"}) {
    const std::string backup = data_.path() + format;
    ASSERT_OK(RestoreBackup({.backup = backup, .dir = data_.path(), .keep = backup + ".kept"}));
    ASSERT_OK(data_.TryOpen());
    EXPECT_EQ(StoredFormat(), format);
  }
}

}  // namespace
}  // namespace engine::inline halo::file
