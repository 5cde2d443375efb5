// Backups beside a writer, and what a start makes of a restored one.

#include <atomic>
#include <filesystem>

#include <gmock/gmock.h>

#include "engine/backend/row_damage.h"
#include "engine/base/thread.h"
#include "engine/state/history.h"
#include "tests/engine/history_log.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/logs.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::file::inline libhalo {
namespace {

using support::Soon;
using support::StatusIs;
using testing::HasSubstr;

class BackupTest : public testing::Test {
 protected:
  absl::Status MakeCopy() {
    copy_.WriteAll({});
    return Backup(data_.path(), copy_.path() + "/halo.db").status();
  }

  DataDirectory data_;
  DataDirectory copy_;
  std::unique_ptr<Engine> engine_ = data_.Open();
};

TEST_F(BackupTest, ACopyBesideAWriterHasAllThatWasAcknowledged) {
  ASSERT_OK(engine_->key_value().Put("k", "v", {}, Soon()));
  std::atomic<std::size_t> committed = 0;
  const Thread writer("writer", [&] {
    for (; committed < 1000; ++committed) {
      AppendEvent(*engine_, std::string(700, 'w'));
    }
  });
  for (std::size_t before = 0; before < 1000;) {
    before = committed;
    ASSERT_OK(MakeCopy());
    EXPECT_EQ(copy_.ReadAll().size(), 1U);
    const auto restored = copy_.Open();
    EXPECT_GE(AllRows(*restored).size(), before);
    EXPECT_EQ(restored->key_value().Get("k", Soon()).value(), Entry{"v"});
  }
}

TEST_F(BackupTest, AnExistingFileIsNotReplaced) {
  copy_.WriteAll({{"halo.db", "old"}});
  EXPECT_THAT(Backup(data_.path(), copy_.path() + "/halo.db"),
              StatusIs(absl::StatusCode::kAlreadyExists));
  EXPECT_EQ(copy_.ReadAll()["halo.db"], "old");
}

TEST_F(BackupTest, ADamagedStoreLeavesNoCopy) {
  AppendEvent(*engine_, "one");
  AppendEvent(*engine_, "two");
  data_.Sql("update halo_journal set digest = 7 where position = 1");
  EXPECT_THAT(MakeCopy(), StatusIs(absl::StatusCode::kDataLoss, HasSubstr("stream 2 position 1")));
  EXPECT_TRUE(copy_.ReadAll().empty());
}

TEST_F(BackupTest, ARestoreIsReportedOnceAsAChangedHistory) {
  support::ExpectErrorLogs();
  AppendEvent(*engine_, "one");
  ASSERT_OK(MakeCopy());
  AppendEvent(*engine_, "two");
  Files files = data_.ReadAll();
  engine_.reset();
  files["halo.db"] = copy_.ReadAll()["halo.db"];
  data_.WriteAll(files);
  EXPECT_THAT(data_.TryOpen(),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("remove the log")));
  std::filesystem::remove(data_.path() + "/halo.db-wal");
  ASSERT_OK(data_.TryOpen());
  EXPECT_THAT(AllPayloads(*data_.Open()), testing::ElementsAre("one"));
  EXPECT_EQ(LoggedHistoryChanges(), 1U);
}

}  // namespace
}  // namespace engine::file::inline libhalo
