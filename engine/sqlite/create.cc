#include "engine/sqlite/create.h"

#include <absl/strings/str_format.h>
#include <sys/stat.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/sqlite/format1.h"
#include "engine/sqlite/head_mark.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/schema.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr char kKeptName[] = "format-1-before-sqlite";
// The old files collect here. `head` moves first, when the new file is durable: from then on older
// releases refuse the directory, and a start only finishes the move.
constexpr char kMoving[] = "format-1-moving/";

bool IsMoving(const Directory& directory) {
  return directory.Has(std::string(kMoving) + "head");
}

absl::StatusOr<std::vector<std::string>> Format1Files(const Directory& directory) {
  ASSIGN_OR_RETURN(auto names, NamesIn(directory.fd(), directory.path()));
  std::erase_if(names, std::not_fn(IsFormat1File));
  return names;
}

absl::Status FillTables(const Directory& directory, bool converts, const Catalogue& catalogue,
                        Connection& target) {
  RETURN_IF_ERROR(BeginNewStore(target));
  RETURN_IF_ERROR(converts ? CopyFormat1(directory, target) : absl::OkStatus());
  RETURN_IF_ERROR(MergeCatalogue(target, catalogue).status());
  return target.RunScript("commit; pragma journal_mode = wal");
}

absl::Status WriteNewFile(const Directory& directory, bool converts, const Catalogue& catalogue,
                          const std::string& parameters) {
  ASSIGN_OR_RETURN(const Fd file, directory.Create(kNewName));
  ASSIGN_OR_RETURN(auto target, Connection::Open(directory.PathOf(kNewName), parameters));
  RETURN_IF_ERROR(FillTables(directory, converts, catalogue, *target));
  target.reset();
  const bool is_durable =
      directory.disk().Sync(file.get()) == 0 && directory.disk().Sync(directory.fd()) == 0;
  return is_durable ? absl::OkStatus() : SyncError("syncing " + directory.PathOf(kNewName));
}

absl::Status MoveOldFiles(const Directory& directory) {
  if (!directory.Has(kMoving) && mkdirat(directory.fd(), kMoving, 0700) != 0) {
    return DiskError("creating " + directory.PathOf(kMoving));
  }
  LeaveToOwner(directory.PathOf(kMoving));
  for (const std::string name : {"head", kMarkName}) {
    RETURN_IF_ERROR(directory.Has(kMoving + name) ? absl::OkStatus()
                                                  : directory.Rename(name, kMoving + name));
  }
  RETURN_IF_ERROR(OpenMark(directory, 0).status());
  ASSIGN_OR_RETURN(const auto names, Format1Files(directory));
  for (const std::string& name : names) {
    RETURN_IF_ERROR(directory.Rename(name, kMoving + name));
  }
  if (!directory.Has(kDatabaseName)) {
    RETURN_IF_ERROR(directory.Rename(kNewName, kDatabaseName));
  }
  std::string kept = kKeptName;
  for (int number = 2; directory.Has(kept); ++number) {
    kept = absl::StrFormat("%s-%d", kKeptName, number);
  }
  RETURN_IF_ERROR(directory.Rename(kMoving, kept));
  Log(Severity::kWarning,
      "the data directory was converted to SQLite; its old files can be removed",
      {{"old_files", directory.PathOf(kept)}});
  return absl::OkStatus();
}

// An empty store in place of a lost one would lift every kill and revocation.
absl::Status CheckNeverCreated(const Directory& directory) {
  if (GUARD("sqlite.file-present",
            ReadMark(directory).empty() && directory.SizeOf(kLogName) <= 0)) {
    return absl::OkStatus();
  }
  return absl::DataLossError(
      directory.PathOf(kDatabaseName) +
      " is missing. Restore a backup, or empty the directory to start again");
}

}  // namespace

absl::Status CreateIfMissing(const Directory& directory, const Catalogue& catalogue,
                             const std::string& parameters) {
  if (IsMoving(directory)) {
    return MoveOldFiles(directory);
  }
  if (directory.Has(kDatabaseName)) {
    return GUARD("sqlite.one-format", !directory.Has("head"))
               ? absl::OkStatus()
               : absl::FailedPreconditionError(
                     directory.path() +
                     " holds both halo.db and a journal of format 1: move one of them away");
  }
  RETURN_IF_ERROR(CheckNeverCreated(directory));
  ASSIGN_OR_RETURN(const auto old_files, Format1Files(directory));
  const bool converts = !old_files.empty();
  if (absl::Status status = WriteNewFile(directory, converts, catalogue, parameters);
      !status.ok()) {
    directory.disk().Remove(directory.fd(), kNewName);
    return status;
  }
  return converts ? MoveOldFiles(directory) : directory.Rename(kNewName, kDatabaseName);
}

absl::StatusOr<std::unique_ptr<Connection>> CreateTemporaryCopy(const Directory& directory) {
  if (IsMoving(directory)) {
    return absl::FailedPreconditionError("the conversion of " + directory.path() +
                                         " is not finished: start the server to finish it");
  }
  RETURN_IF_ERROR(CheckNeverCreated(directory));
  ASSIGN_OR_RETURN(const auto old_files, Format1Files(directory));
  if (old_files.empty()) {
    return absl::NotFoundError("opening " + directory.PathOf(kDatabaseName) + ": there is none");
  }
  ASSIGN_OR_RETURN(auto copy, Connection::Open("", ""));
  RETURN_IF_ERROR(FillTables(directory, true, {}, *copy));
  return copy;
}

}  // namespace engine::sqlite::inline libhalo
