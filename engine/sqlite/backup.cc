// Copies and checks a store beside its server.

#include <cstdio>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/guard.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/file/file.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/copy.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/open.h"
#include "engine/sqlite/schema.h"
#include "engine/sqlite/state_rows.h"
#include "engine/sqlite/stream_reader.h"

namespace engine::file::inline libhalo {

absl::StatusOr<std::vector<StreamTail>> CopyAndVerify(sqlite::Connection& source,
                                                      const std::string& path) {
  ASSIGN_OR_RETURN(const auto copy, sqlite::Connection::Open(path, "mode=rw"));
  // The exclusive mode needs no shared memory, which a network filesystem lacks.
  RETURN_IF_ERROR(copy->RunScript("pragma locking_mode = exclusive; pragma synchronous = full"));
  sqlite3_backup* const backup =
      sqlite3_backup_init(copy->handle(), "main", source.handle(), "main");
  if (backup == nullptr) {
    return copy->StatusOf(SQLITE_ERROR);
  }
  sqlite3_backup_step(backup, -1);
  RETURN_IF_ERROR(copy->StatusOf(sqlite3_backup_finish(backup)));
  RETURN_IF_ERROR(copy->RunScript("pragma journal_mode = wal"));
  RETURN_IF_ERROR(sqlite::MarkAsBackup(*copy));
  // This empties the copy's write-ahead log into it, and notes that it has none.
  RETURN_IF_ERROR(copy->RunScript("pragma journal_mode = delete"));
  RETURN_IF_ERROR(sqlite::VerifyStore(*copy).status());
  ASSIGN_OR_RETURN(const Catalogue catalogue, sqlite::ReadCatalogue(*copy));
  return sqlite::ReadTails(*copy, catalogue);
}

bool HaveOneOwner(int first, int second) {
  struct stat one = {};
  struct stat other = {};
  return fstat(first, &one) == 0 && fstat(second, &other) == 0 && one.st_uid == other.st_uid;
}

absl::StatusOr<std::vector<StreamTail>> Backup(const std::string& dir, const std::string& path) {
  ASSIGN_OR_RETURN(const auto directory, sqlite::Directory::OpenForReading(dir));
  ASSIGN_OR_RETURN(const auto source, sqlite::OpenSnapshot(directory));
  if (!GUARD("backup.new-file",
             faccessat(AT_FDCWD, path.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) != 0)) {
    return absl::AlreadyExistsError(path + " exists already");
  }
  std::string partial = path + ".partial-XXXXXX";
  if (Fd(mkostemp(partial.data(), O_CLOEXEC)).get() < 0) {
    return DiskError("creating " + path);
  }
  absl::StatusOr<std::vector<StreamTail>> tails = CopyAndVerify(*source, partial);
  const Fd folder(
      open(std::filesystem::path(path).replace_filename(".").c_str(), O_RDONLY | O_CLOEXEC));
  // A user who cannot read the store does not get its copy either.
  if (GUARD("backup.same-owner", HaveOneOwner(directory.fd(), folder.get()))) {
    LeaveToOwner(partial);
  }
  if (tails.ok() && (std::rename(partial.c_str(), path.c_str()) != 0 || fsync(folder.get()) != 0)) {
    tails = DiskError("creating " + path);
  }
  unlink(partial.c_str());
  return tails;
}

absl::Status CheckPages(const std::string& dir) {
  ASSIGN_OR_RETURN(const auto directory, sqlite::Directory::OpenForReading(dir));
  ASSIGN_OR_RETURN(const auto snapshot, sqlite::OpenSnapshot(directory));
  return sqlite::CheckPages(*snapshot);
}

}  // namespace engine::file::inline libhalo
