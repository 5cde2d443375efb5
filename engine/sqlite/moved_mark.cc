#include "engine/sqlite/moved_mark.h"

#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <unistd.h>

#include "engine/base/disk.h"
#include "engine/base/owner.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr char kMovedMark[] = "/moved";

}  // namespace

absl::Status MarkAsMoved(const std::string& dir) {
  const std::string path = dir + kMovedMark;
  const Fd mark(open(path.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  const Fd folder(open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (mark.get() < 0 || SystemDisk().Sync(folder.get()) != 0) {
    return DiskError("making " + path);
  }
  LeaveToOwner(path);
  return absl::OkStatus();
}

absl::Status RemoveMovedMark(const std::string& dir) {
  const std::string path = dir + kMovedMark;
  if (unlink(path.c_str()) == 0) {
    return absl::OkStatus();
  }
  return errno == ENOENT ? absl::NotFoundError(dir + " is not marked as moved")
                         : DiskError("removing " + path);
}

absl::Status CheckNotMoved(const std::string& dir) {
  std::error_code error;
  if (!std::filesystem::exists(dir + kMovedMark, error)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "an import has moved the store out of " + dir +
      ", which lacks all later writes; use the target of the import or copy, or if nobody has "
      "used that, run `halo store reclaim --data-dir " +
      dir + "`");
}

}  // namespace engine::sqlite::inline libhalo
