#include "engine/sqlite/restore.h"

#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/guard.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/sqlite/copy.h"
#include "engine/sqlite/head_mark.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/open.h"
#include "engine/sqlite/schema.h"
#include "engine/sqlite/stream_reader.h"

namespace engine::file::inline libhalo {
namespace {

absl::StatusOr<std::unique_ptr<sqlite::Connection>> OpenBackup(const std::string& path) {
  struct stat info = {};
  if (stat(path.c_str(), &info) != 0) {
    return DiskError("opening " + path);
  }
  if (!S_ISREG(info.st_mode)) {
    return absl::FailedPreconditionError(path + " is not a file; of a directory, name its halo.db");
  }
  const bool has_log = stat((path + "-wal").c_str(), &info) == 0 && info.st_size > 0;
  if (GUARD_AGAINST("restore-backup.whole-file", has_log)) {
    return absl::FailedPreconditionError(
        path + " has a write-ahead log, which holds a part of it: copy it with `halo backup`");
  }
  ASSIGN_OR_RETURN(auto backup, sqlite::Connection::Open(path, "mode=ro&immutable=1"));
  RETURN_IF_ERROR(sqlite::CheckFormat(*backup));
  return backup;
}

// Closing the last connection moves the log into the file, so that one rename replaces the whole
// store. A store that a start would refuse keeps its log.
absl::Status EmptyLog(const sqlite::Directory& directory) {
  if (GUARD("restore-backup.one-file", !directory.Has(sqlite::kLogName)) ||
      !directory.Has(sqlite::kDatabaseName)) {
    return absl::OkStatus();
  }
  const absl::Status opened = sqlite::OpenWriter(directory, "mode=rw").status();
  if (absl::IsDataLoss(opened) || absl::IsFailedPrecondition(opened)) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(opened);
  if (GUARD_AGAINST("restore-backup.no-reader", directory.Has(sqlite::kLogName))) {
    return absl::FailedPreconditionError(
        directory.PathOf(sqlite::kDatabaseName) +
        " is open in another program, such as Litestream or sqlite3: stop it first");
  }
  return absl::OkStatus();
}

absl::Status CopyStoreFile(const sqlite::Directory& from, const std::string& name, int to) {
  const Fd source(openat(from.fd(), name.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  const Fd target(source.get() < 0 ? -1 : from.disk().Create(to, name));
  if (target.get() < 0) {
    return DiskError("copying " + from.PathOf(name));
  }
  std::string buffer(std::size_t{1} << 20, '\0');
  for (std::uint64_t offset = 0;; offset += buffer.size()) {
    ASSIGN_OR_RETURN(const std::size_t got,
                     ReadAt(source.get(), buffer.data(), buffer.size(), offset));
    RETURN_IF_ERROR(WriteAll(from.disk(), target.get(), {buffer.data(), got}, offset));
    if (got < buffer.size()) {
      break;
    }
  }
  return from.disk().Sync(target.get()) == 0 ? absl::OkStatus()
                                             : SyncError("syncing the copy of " + name);
}

absl::Status FillKeptDirectory(const sqlite::Directory& directory, const std::string& partial,
                               const std::string& keep) {
  const Fd above(
      open(std::filesystem::path(keep).replace_filename(".").c_str(), O_RDONLY | O_CLOEXEC));
  const Fd folder(open(partial.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (above.get() < 0 || folder.get() < 0) {
    return DiskError("creating " + keep);
  }
  // A user who cannot read the store does not get its copy either.
  if (GUARD("restore-backup.same-owner", HaveOneOwner(directory.fd(), above.get()))) {
    LeaveToOwner(partial);
  }
  for (const char* name : {sqlite::kDatabaseName, sqlite::kLogName, sqlite::kMarkName}) {
    if (directory.Has(name)) {
      RETURN_IF_ERROR(CopyStoreFile(directory, name, folder.get()));
      LeaveToOwner(partial + "/" + name);
    }
  }
  Disk& disk = directory.disk();
  if (disk.Sync(folder.get()) != 0 || disk.Rename(AT_FDCWD, partial, keep) != 0 ||
      disk.Sync(above.get()) != 0) {
    return DiskError("creating " + keep);
  }
  return absl::OkStatus();
}

// The copy is made byte by byte, so that it works for a damaged store too.
absl::Status KeepStore(const sqlite::Directory& directory, const std::string& keep) {
  std::string partial = keep + ".partial-XXXXXX";
  if (mkdtemp(partial.data()) == nullptr) {
    return DiskError("creating " + keep + " for the store that is replaced");
  }
  absl::Status kept = FillKeptDirectory(directory, partial, keep);
  std::error_code ignored;
  std::filesystem::remove_all(partial, ignored);
  return kept;
}

absl::StatusOr<std::vector<Record>> ReadBackupRow(sqlite::Connection& backup,
                                                  const StreamTail& tail, Position position) {
  std::vector<Record> rows;
  sqlite::StreamReader reader{backup, tail, Position{Raw(position) - 1}};
  RETURN_IF_ERROR(reader.IsDone() ? absl::OkStatus() : reader.Read(rows, 1));
  return rows;
}

// Does all that comes before the rename.
absl::StatusOr<Restored> PrepareRestore(const RestoreOptions& options, sqlite::Connection& backup,
                                        const sqlite::Directory& directory,
                                        const std::string& keep) {
  RETURN_IF_ERROR(directory.Create(sqlite::kNewName).status());
  auto tails = CopyAndVerify(backup, directory.PathOf(sqlite::kNewName));
  if (absl::IsDataLoss(tails.status())) {
    return absl::DataLossError(options.backup + " is damaged: " + MessageOf(tails.status()));
  }
  RETURN_IF_ERROR(tails.status());
  const bool has_store = directory.Has(sqlite::kDatabaseName) || directory.Has(sqlite::kLogName);
  ASSIGN_OR_RETURN(Catalogue catalogue, sqlite::ReadCatalogue(backup));
  const BackupRows rows{*tails, std::bind_front(ReadBackupRow, std::ref(backup)),
                        std::move(catalogue)};
  if (has_store) {
    RETURN_IF_ERROR(options.check_backup ? options.check_backup(rows) : absl::OkStatus());
    RETURN_IF_ERROR(EmptyLog(directory));
    RETURN_IF_ERROR(options.before_replacing ? options.before_replacing() : absl::OkStatus());
    RETURN_IF_ERROR(KeepStore(directory, keep));
  }
  return Restored{*std::move(tails), has_store};
}

}  // namespace

absl::StatusOr<Restored> RestoreBackup(const RestoreOptions& options) {
  ASSIGN_OR_RETURN(const auto backup, OpenBackup(options.backup));
  const std::string keep = (std::filesystem::path(options.keep) / "").parent_path();
  if (faccessat(AT_FDCWD, keep.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
    return absl::AlreadyExistsError(keep + " exists already");
  }
  ASSIGN_OR_RETURN(const auto directory,
                   sqlite::Directory::OpenForWriting(options.dir, *options.disk));
  if (directory.Has("head") || directory.Has("format-1-moving")) {
    return absl::FailedPreconditionError(
        options.dir + " holds a journal of format 1: move it away, or let a server convert it");
  }
  absl::StatusOr<Restored> restored = PrepareRestore(options, *backup, directory, keep);
  if (restored.ok()) {
    if (const absl::Status renamed = directory.Rename(sqlite::kNewName, sqlite::kDatabaseName);
        !renamed.ok()) {
      restored = renamed;
    }
  }
  if (!restored.ok()) {
    options.disk->Remove(directory.fd(), sqlite::kNewName);
    return restored;
  }
  // These are left of a store that could not be opened. A start refuses a backup beside a log.
  for (const char* name : {sqlite::kLogName, "halo.db-shm"}) {
    if (directory.Has(name) && (options.disk->Remove(directory.fd(), name) != 0 ||
                                options.disk->Sync(directory.fd()) != 0)) {
      return SyncError("removing " + directory.PathOf(name));
    }
  }
  // The head mark is that of the replaced store. If it stays, the next start only reports a loss.
  sqlite::OpenMark(directory, restored->tails.size()).status().IgnoreError();
  return restored;
}

}  // namespace engine::file::inline libhalo
