#include "engine/sqlite/load.h"

#include <cstdio>
#include <filesystem>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <unistd.h>

#include "engine/base/guard.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/sqlite/directory.h"
#include "engine/sqlite/head_mark.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/schema.h"

namespace engine::sqlite::inline libhalo {
namespace {

class SqliteLoader final : public Loader {
 public:
  SqliteLoader(Directory directory, std::string final_path)
      : directory_(std::move(directory)), final_path_(std::move(final_path)) {}

  ~SqliteLoader() override {
    connection_.reset();
    if (!directory_.Has(kDatabaseName)) {
      unlinkat(directory_.fd(), kNewName, 0);
      unlinkat(directory_.fd(), kLockName, 0);
      if (directory_.path() != final_path_) {
        rmdir(directory_.path().c_str());
      }
    }
  }

  absl::Status Begin(const Catalogue& catalogue) {
    ASSIGN_OR_RETURN(file_, directory_.Create(kNewName));
    ASSIGN_OR_RETURN(connection_, Connection::Open(directory_.PathOf(kNewName), "mode=rw"));
    RETURN_IF_ERROR(BeginNewStore(*connection_));
    return MergeCatalogue(*connection_, catalogue).status();
  }

  Timestamp started_at() const override { return started_at_; }

  absl::Status SetFloor(StreamId stream, const Floor& floor) override {
    return WriteFloor(*connection_, stream, floor);
  }

  absl::Status AddRecords(std::span<const Record> records) override {
    return Insert(*connection_, {records, {}});
  }

  absl::Status AddRows(const SideTable& table, std::span<const SideRow> rows) override {
    std::string marks;
    for (const SideTable::Column& column : table.columns) {
      marks += column.type == SideTable::kText ? ",cast(? as text)" : ",?";
    }
    const std::string sql = absl::StrFormat("insert into %s (%s) values (%s)", table.name,
                                            table.ColumnList(), marks.substr(1));
    for (const SideRow& row : rows) {
      std::vector<Value> values;
      for (const auto& cell : row) {
        std::visit([&values](const auto& value) { values.emplace_back(value); }, cell);
      }
      RETURN_IF_ERROR(connection_->Run(sql, values));
    }
    return absl::OkStatus();
  }

  absl::Status ReadJournal(LoadSink& sink) override { return DumpJournal(*connection_, sink); }

  absl::StatusOr<std::int64_t> CountRows(const SideTable& table) override {
    return connection_->Number(std::string("select count(*) from ") + table.name);
  }

  absl::Status RaiseBarrier() override {
    return RaiseFormat(*connection_, kBarrierFormat).status();
  }

  absl::Status Commit() override {
    RETURN_IF_ERROR(connection_->RunScript("commit; pragma journal_mode = wal"));
    connection_.reset();
    if (fsync(file_.get()) != 0) {
      return SyncError("syncing " + directory_.PathOf(kNewName));
    }
    if (directory_.path() != final_path_) {
      const Fd parent(openat(directory_.fd(), "..", O_RDONLY | O_CLOEXEC));
      if (std::rename(directory_.path().c_str(), final_path_.c_str()) != 0 ||
          fsync(parent.get()) != 0) {
        return DiskError("creating " + final_path_);
      }
    }
    if (const absl::Status renamed = directory_.Rename(kNewName, kDatabaseName); !renamed.ok()) {
      return directory_.Has(kDatabaseName) ? absl::UnknownError(renamed.message()) : renamed;
    }
    // The mark keeps older releases out and reveals a lost file. The first start writes it too.
    OpenMark(directory_, 1).status().IgnoreError();
    LeaveToOwner(final_path_ + "/" + kMarkName);  // The directory may have a new name by now.
    return absl::OkStatus();
  }

 private:
  const Directory directory_;
  const std::string final_path_;
  const Timestamp started_at_ = SystemClock().Now();
  Fd file_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace

absl::Status CheckLoadable(const std::string& dir) {
  const Fd fd(open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (fd.get() < 0) {
    return errno == ENOENT ? absl::OkStatus() : DiskError("data directory " + dir);
  }
  ASSIGN_OR_RETURN(auto names, NamesIn(fd.get(), dir));
  for (const char* harmless : {".", "..", "lost+found", kLockName, kNewName}) {
    std::erase(names, harmless);
  }
  return GUARD("import.empty-directory", names.empty())
             ? absl::OkStatus()
             : TargetNotEmptyError(dir + " holds " + names[0] + "; name a new or empty directory");
}

absl::StatusOr<std::unique_ptr<Loader>> BeginLoad(const Catalogue& catalogue,
                                                  const std::string& dir) {
  const std::string final_path = (std::filesystem::path(dir) / "").parent_path();
  const std::string path = final_path + (access(dir.c_str(), F_OK) == 0 ? "" : ".importing");
  // Opening changes modes, so a directory is checked before that, and again under its lock.
  RETURN_IF_ERROR(CheckLoadable(path));
  ASSIGN_OR_RETURN(auto directory, Directory::OpenForWriting(path, SystemDisk()));
  RETURN_IF_ERROR(CheckLoadable(path));
  auto loader = std::make_unique<SqliteLoader>(std::move(directory), final_path);
  RETURN_IF_ERROR(loader->Begin(catalogue));
  return loader;
}

}  // namespace engine::sqlite::inline libhalo
