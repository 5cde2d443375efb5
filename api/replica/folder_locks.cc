#include "api/replica/folder_locks.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

namespace api {
namespace {

engine::Fd OpenFolder(const std::string& folder) {
  return engine::Fd(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

std::vector<std::string> NamesInFolder(const std::string& folder) {
  return engine::NamesIn(OpenFolder(folder).get(), folder).value_or(std::vector<std::string>());
}

}  // namespace

std::vector<std::string> CacheFoldersIn(const std::string& directory) {
  std::vector<std::string> folders = {directory};
  for (const std::string& name : NamesInFolder(directory)) {
    const auto path = std::filesystem::path(directory) / name;
    std::error_code ignored;
    if (name.find_first_not_of("0123456789") == std::string::npos && name != "1" &&
        name[0] != '0' && is_directory(symlink_status(path, ignored))) {
      folders.push_back(path);
    }
  }
  return folders;
}

std::vector<std::string> SnapshotFilesIn(const std::string& folder) {
  std::vector<std::string> files;
  for (const std::string& name : NamesInFolder(folder)) {
    if (name.starts_with("snapshot-") || name.starts_with("lost-snapshot-")) {
      files.push_back(std::filesystem::path(folder) / name);
    }
  }
  return files;
}

absl::StatusOr<engine::Fd> LockFolder(const std::string& folder) {
  engine::Fd lock = OpenFolder(folder);
  if (lock.get() < 0 || flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return errno == EWOULDBLOCK || errno == ENOENT
               ? absl::AbortedError(folder + " is not free")
               : absl::UnavailableError("cannot lock " + folder);
  }
  struct stat facts = {};
  if (fstat(lock.get(), &facts) == 0 && facts.st_nlink == 0) {
    return absl::AbortedError(folder + " was removed");
  }
  return lock;
}

}  // namespace api
