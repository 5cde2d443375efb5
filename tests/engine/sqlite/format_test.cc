// The format of a data directory says whether older releases may open it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/sqlite/restore.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::file::inline libhalo {
namespace {

class DirectoryFormatTest : public testing::Test {
 protected:
  void WriteFormat2() const {
    AppendEvent(*data_.Open(), "old");
    data_.Sql("pragma user_version = 2");
  }
  std::string StoredFormat() const { return data_.Sql("pragma user_version").at(0); }

  DataDirectory data_;
};

TEST_F(DirectoryFormatTest, OnlyAnOpenForWritingRaisesFormat2) {
  data_.Open().reset();
  EXPECT_EQ(StoredFormat(), "3");
  WriteFormat2();
  ASSERT_OK(OpenReadOnly(data_.path()));
  ASSERT_OK(Backup(data_.path(), data_.path() + ".backup"));
  EXPECT_EQ(StoredFormat(), "2");
  ASSERT_OK(data_.TryOpen());
  EXPECT_EQ(StoredFormat(), "3");
}

TEST_F(DirectoryFormatTest, TheBarrierStaysThroughLaterOpens) {
  EXPECT_TRUE(data_.Open()->RaiseBarrier(support::Soon()).value());
  EXPECT_FALSE(data_.Open()->RaiseBarrier(support::Soon()).value());
  EXPECT_EQ(StoredFormat(), "4");
  AppendEvent(*data_.Open(), "new");
  EXPECT_OK(OpenReadOnly(data_.path()));
  EXPECT_EQ(StoredFormat(), "4");
}

TEST_F(DirectoryFormatTest, TheBarrierOfARetirementStaysThroughTheOtherOne) {
  ASSERT_OK(data_.Open()->RaiseRetirementBarrier(support::Soon()));
  EXPECT_FALSE(data_.Open()->RaiseBarrier(support::Soon()).value());
  EXPECT_OK(OpenReadOnly(data_.path()));
  EXPECT_EQ(StoredFormat(), "5");
}

TEST_F(DirectoryFormatTest, KeepsFormatWhenDiskIsFull) {
  FaultyDisk disk;
  Options options = data_.options();
  options.disk = &disk;
  const auto engine = data_.Open(options);
  disk.Arm(1, 0, ENOSPC, /*syncs=*/false);
  EXPECT_FALSE(engine->RaiseBarrier(support::Soon()).ok());
  EXPECT_EQ(StoredFormat(), "3");
  EXPECT_OK(engine->RaiseBarrier(support::Soon()));
  EXPECT_EQ(StoredFormat(), "4");
}

TEST_F(DirectoryFormatTest, RestoreBringsBackFormatOfBackup) {
  WriteFormat2();
  ASSERT_OK(Backup(data_.path(), data_.path() + "2"));
  ASSERT_OK(data_.Open()->RaiseBarrier(support::Soon()));
  ASSERT_OK(Backup(data_.path(), data_.path() + "4"));
  for (const char* format : {"2", "4"}) {
    const std::string backup = data_.path() + format;
    ASSERT_OK(RestoreBackup({.backup = backup, .dir = data_.path(), .keep = backup + ".kept"}));
    EXPECT_EQ(StoredFormat(), format);
  }
}

}  // namespace
}  // namespace engine::file::inline libhalo
