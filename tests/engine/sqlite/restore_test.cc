// Putting a backup in the place of a store.

#include "engine/sqlite/restore.h"

#include <filesystem>

#include <gmock/gmock.h>

#include "engine/sqlite/connection.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/logs.h"
#include "tests/support/status_matchers.h"

namespace engine::file::inline libhalo {
namespace {

// Records the files as a crash before each change, and before each sync, would leave them.
class RecordingDisk final : public Disk {
 public:
  RecordingDisk(const DataDirectory& data, const DataDirectory& kept) : data_(data), kept_(kept) {}

  int Create(int directory, const std::string& name) override {
    Record();
    return Disk::Create(directory, name);
  }
  int Rename(int directory, const std::string& from, const std::string& to) override {
    Record();
    return Disk::Rename(directory, from, to);
  }
  int Remove(int directory, const std::string& name) override {
    Record();
    return Disk::Remove(directory, name);
  }
  int Sync(int) override {
    Record();
    return 0;
  }

  std::vector<std::pair<Files, Files>> crashes;  // The data directory, and the kept one.

 private:
  void Record() {
    crashes.emplace_back(data_.ReadAll(),
                         std::filesystem::exists(kept_.path()) ? kept_.ReadAll() : Files());
  }

  const DataDirectory& data_;
  const DataDirectory& kept_;
};

class RestoreBackupTest : public testing::Test {
 protected:
  using Payloads = std::vector<std::string>;

  // The store is left as a killed server leaves it, with its last record only in the log.
  void SetUp() override {
    support::ExpectErrorLogs();
    auto engine = data_.Open();
    AppendEvent(*engine, "one");
    backup_.WriteAll({});
    ASSERT_OK(Backup(data_.path(), options_.backup));
    AppendEvent(*engine, "two");
    crashed_ = data_.ReadAll();
    engine.reset();
    data_.WriteAll(crashed_);
  }

  static Payloads PayloadsIn(const Files& files) {
    const DataDirectory copy;
    copy.WriteAll(files);
    const absl::Status opened = copy.TryOpen();
    return opened.ok() ? AllPayloads(*copy.Open()) : Payloads{opened.ToString()};
  }

  void ExpectRefusal(absl::StatusCode code, const std::string& words) {
    EXPECT_THAT(RestoreBackup(options_), support::StatusIs(code, testing::HasSubstr(words)));
    EXPECT_FALSE(data_.ReadAll().contains("halo.db.new"));
    EXPECT_EQ(PayloadsIn(data_.ReadAll()), old_);
    EXPECT_FALSE(std::filesystem::exists(kept_.path()));
  }

  const Payloads old_ = {"one", "two"};
  const Payloads restored_ = {"one"};
  DataDirectory data_;
  DataDirectory backup_;
  DataDirectory kept_;
  Files crashed_;
  RestoreOptions options_{.backup = backup_.path() + "/halo.db",
                          .dir = data_.path(),
                          .keep = kept_.path(),
                          .disk = &Hasty()};
};

TEST_F(RestoreBackupTest, ACrashLeavesTheOldStoreOrTheBackupWithTheOldOneKept) {
  RecordingDisk disk(data_, kept_);
  options_.disk = &disk;
  ASSERT_OK(RestoreBackup(options_));
  for (const auto& [data, kept] : disk.crashes) {
    if (PayloadsIn(data) != old_) {
      EXPECT_EQ(PayloadsIn(data), restored_);
      EXPECT_EQ(PayloadsIn(kept), old_);
    }
  }
  EXPECT_EQ(PayloadsIn(disk.crashes.front().first), old_);
  EXPECT_EQ(PayloadsIn(disk.crashes.back().first), restored_);
}

TEST_F(RestoreBackupTest, AFullDiskLeavesTheOldStore) {
  FaultyDisk disk;
  options_.disk = &disk;
  int call = 0;
  do {
    data_.WriteAll(crashed_);
    std::filesystem::remove_all(kept_.path());
    disk.Arm(++call, 0, ENOSPC, false);
    const bool is_done = RestoreBackup(options_).ok();
    EXPECT_TRUE(is_done || disk.Fired()) << call;
    EXPECT_FALSE(data_.ReadAll().contains("halo.db.new")) << call;
    EXPECT_EQ(PayloadsIn(data_.ReadAll()), is_done ? restored_ : old_) << call;
  } while (disk.Fired());
  EXPECT_GT(call, 5);
}

TEST_F(RestoreBackupTest, TheKeptStoreRestoresToo) {
  ASSERT_OK(RestoreBackup(options_));
  EXPECT_THAT(RestoreBackup(options_), support::StatusIs(absl::StatusCode::kAlreadyExists));
  options_.backup = kept_.path() + "/halo.db";
  options_.keep += "-2/";
  ASSERT_OK(RestoreBackup(options_));
  EXPECT_EQ(AllPayloads(*data_.Open()), old_);
}

TEST_F(RestoreBackupTest, ADamagedOrMissingStoreIsReplaced) {
  crashed_["halo.db"] = "rubbish";
  data_.WriteAll(crashed_);
  ASSERT_OK(RestoreBackup(options_));
  EXPECT_EQ(AllPayloads(*data_.Open()), restored_);
  crashed_.erase("lock");
  EXPECT_TRUE(kept_.ReadAll() == crashed_);

  std::filesystem::remove_all(data_.path());
  std::filesystem::remove_all(kept_.path());
  EXPECT_FALSE(RestoreBackup(options_).value().has_replaced);
  EXPECT_EQ(AllPayloads(*data_.Open()), restored_);
}

TEST_F(RestoreBackupTest, OnlyAWholeAndSoundBackupIsTaken) {
  backup_.Sql("update halo_journal set digest = 7 where position = 1");
  ExpectRefusal(absl::StatusCode::kDataLoss, options_.backup + " is damaged");
  backup_.WriteAll(crashed_);
  ExpectRefusal(absl::StatusCode::kFailedPrecondition, "has a write-ahead log");
  backup_.WriteAll({{"halo.db", ""}});
  ExpectRefusal(absl::StatusCode::kFailedPrecondition, "is not a Halo store");
  backup_.WriteAll({{"halo.db", std::string(4096, 'x')}});
  ExpectRefusal(absl::StatusCode::kDataLoss, "not a database");
  options_.backup = backup_.path();
  ExpectRefusal(absl::StatusCode::kFailedPrecondition, "is not a file");
}

TEST_F(RestoreBackupTest, AStoreInUseStays) {
  auto engine = data_.Open();
  ExpectRefusal(absl::StatusCode::kFailedPrecondition, "is in use by another process");
  engine.reset();
  const auto reader = sqlite::Connection::Open(data_.path() + "/halo.db", "").value();
  ASSERT_OK(reader->Number("select count(*) from halo_journal"));
  ExpectRefusal(absl::StatusCode::kFailedPrecondition, "is open in another program");
}

TEST_F(RestoreBackupTest, TheCallerCanStopIt) {
  options_.before_replacing = [] { return absl::UnavailableError("no room for a snapshot"); };
  ExpectRefusal(absl::StatusCode::kUnavailable, "no room");
}

}  // namespace
}  // namespace engine::file::inline libhalo
