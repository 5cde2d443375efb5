#include "engine/sqlite/moved_mark.h"

#include <filesystem>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr char kMovedName[] = "moved";

absl::Status MarkAsMoved(const Directory& source) {
  RETURN_IF_ERROR(source.Create(kMovedName).status());
  return source.disk().Sync(source.fd()) == 0 ? absl::OkStatus()
                                              : SyncError("syncing directory " + source.path());
}

std::string AdviceToReclaim(const std::string& dir) {
  return "run `halo store reclaim --data-dir " + dir + "`";
}

}  // namespace

absl::Status CommitMove(const Directory& source, Loader& target) {
  absl::Status status = MarkAsMoved(source);
  status = status.ok() ? target.Commit()
                       : absl::Status(status.code(),
                                      "the source cannot be marked as moved: " + MessageOf(status));
  if (GUARD_AGAINST("move.unknown-commit", absl::IsUnknown(status))) {
    return absl::UnknownError(MessageOf(status) +
                              "; the source is marked as moved, so if the target stays empty, " +
                              AdviceToReclaim(source.path()));
  }
  if (!status.ok()) {
    source.disk().Remove(source.fd(), kMovedName);
  }
  return status;
}

absl::Status RemoveMovedMark(const std::string& dir) {
  if (CheckNotMoved(dir).ok()) {
    return absl::NotFoundError(dir + " is not marked as moved");
  }
  ASSIGN_OR_RETURN(const Directory directory, Directory::OpenStopped(dir));
  return directory.disk().Remove(directory.fd(), kMovedName) == 0
             ? absl::OkStatus()
             : DiskError("removing " + directory.PathOf(kMovedName));
}

absl::Status CheckNotMoved(const std::string& dir) {
  std::error_code error;
  if (!std::filesystem::exists(dir + "/" + kMovedName, error)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "an import or a copy has moved the store out of " + dir +
      ", which lacks all later writes; use the target of the import or copy, or if that is empty "
      "or nobody has used it, " +
      AdviceToReclaim(dir));
}

}  // namespace engine::sqlite::inline libhalo
