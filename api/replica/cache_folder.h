// Gives each server on a shared store a folder of its own for snapshots. Calls block.

#pragma once

#include <string>

#include "api/replica/seal.h"
#include "engine/base/disk.h"

namespace api {

struct CacheFolder {
  CacheFolder() = default;
  CacheFolder(std::string in, std::string own, engine::Fd held)
      : directory(std::move(in)), path(std::move(own)), lock(std::move(held)) {}
  CacheFolder(CacheFolder&&) = default;
  CacheFolder& operator=(CacheFolder&&) = default;
  // Moves the snapshots of a subfolder into `directory`, if that is free and has none. A server of
  // 0.7.0 looks only there, and needs their denials after a rollback.
  ~CacheFolder();

  std::string directory;
  std::string path;  // It is `directory`, or a subfolder of it.
  engine::Fd lock;   // No other process takes the folder while this is open.
};

// Takes `directory`, or else the first of its subfolders 2, 3 and so on that no process has locked.
// One with snapshots comes first. A folder that cannot be made or locked has no lock.
CacheFolder TakeCacheFolder(const std::string& directory);

// Makes the store's directory below `home`. Its name comes from the key of the store's cursors,
// which exists before the store has an id, stays in every backup, and changes with a detach.
// Logs a failure, and then returns an empty path.
std::string MakeDefaultCacheDirectory(const std::string& home, const Seal& of_cursors);

}  // namespace api
