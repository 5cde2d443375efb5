#include "api/common/durable_file.h"

#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/owner.h"

namespace api {

absl::StatusOr<std::string> ResolveLinks(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::path target = path;
  while (GUARD_AGAINST("files.follow-links", fs::is_symlink(target, error))) {
    // The kernel refuses a loop, and a link that another user has put into a folder such as /tmp.
    if (struct stat file = {}; stat(target.c_str(), &file) != 0 && errno != ENOENT) {
      return engine::DiskError("cannot follow the link " + path);
    }
    target = target.parent_path() / fs::read_symlink(target, error);
  }
  return target.string();
}

absl::Status ReplaceFile(const std::string& path, const std::string& draft, std::string_view bytes,
                         const std::string& what) {
  unlink(draft.c_str());
  const engine::Fd file(open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666));
  engine::LeaveToOwner(draft);
  if (struct stat old = {}; file.get() >= 0 && stat(path.c_str(), &old) == 0) {
    fchmod(file.get(), old.st_mode);
  }
  if (file.get() < 0 || !engine::WriteAll(engine::SystemDisk(), file.get(), bytes, 0).ok() ||
      fsync(file.get()) != 0 || rename(draft.c_str(), path.c_str()) != 0) {
    absl::Status failure = engine::DiskError(what);
    unlink(draft.c_str());
    return failure;
  }
  return absl::OkStatus();
}

bool SyncFolder(const std::string& folder) {
  const engine::Fd file(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return file.get() >= 0 && fsync(file.get()) == 0;
}

}  // namespace api
