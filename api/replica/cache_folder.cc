#include "api/replica/cache_folder.h"

#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <sys/file.h>

#include "engine/base/bytes.h"
#include "engine/base/logging.h"
#include "engine/base/sha256.h"
#include "engine/startup/snapshot.h"

namespace api {

CacheFolder TakeCacheFolder(const std::string& directory) {
  std::string path = directory;
  for (int next = 2; engine::SnapshotDirectory::Open(path).ok(); ++next) {
    engine::Fd lock(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (flock(lock.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
      return {path, std::move(lock)};
    }
    path = directory + "/" + std::to_string(next);
  }
  return {path};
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
