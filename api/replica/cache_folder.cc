#include "api/replica/cache_folder.h"

#include <filesystem>

#include "api/replica/folder_locks.h"
#include "engine/base/bytes.h"
#include "engine/base/logging.h"
#include "engine/base/sha256.h"
#include "engine/startup/snapshot.h"

namespace api {

CacheFolder::~CacheFolder() {
  if (lock.get() < 0 || path == directory) {
    return;
  }
  const absl::StatusOr<engine::Fd> above = LockFolder(directory);
  if (!above.ok() || !SnapshotFilesIn(directory).empty()) {
    return;
  }
  std::error_code ignored;  // The next server takes over what stays.
  for (const std::filesystem::path file : SnapshotFilesIn(path)) {
    std::filesystem::rename(file, directory / file.filename(), ignored);
  }
  std::filesystem::remove(path, ignored);
}

CacheFolder TakeCacheFolder(const std::string& directory) {
  for (const std::string& path : CacheFoldersIn(directory)) {
    if (!SnapshotFilesIn(path).empty()) {
      if (absl::StatusOr<engine::Fd> lock = LockFolder(path); lock.ok()) {
        return {directory, path, *std::move(lock)};
      }
    }
  }
  std::string path = directory;
  for (int next = 2; engine::SnapshotDirectory::Open(path).ok(); ++next) {
    absl::StatusOr<engine::Fd> lock = LockFolder(path);
    if (!absl::IsAborted(lock.status())) {
      return {directory, path, std::move(lock).value_or(engine::Fd())};
    }
    path = directory + "/" + std::to_string(next);
  }
  return {directory, path, engine::Fd()};
}

std::string MakeDefaultCacheDirectory(const std::string& home, const Seal& of_cursors) {
  const std::string name = engine::Sha256Of(of_cursors.Close("cache", "")).substr(0, 8);
  std::string path = home + "/" + engine::ToHex(name);
  absl::Status made = absl::NotFoundError("neither XDG_STATE_HOME nor HOME is set");
  if (!home.empty()) {
    std::error_code ignored;  // The next step reports it.
    std::filesystem::create_directories(home, ignored);
    made = engine::SnapshotDirectory::Open(path).status();
  }
  if (!made.ok()) {
    engine::Log(engine::Severity::kWarning,
                "snapshots are disabled; name a directory for them with --cache-dir",
                {{"why", std::string(made.message())}});
    path.clear();
  }
  return path;
}

}  // namespace api
