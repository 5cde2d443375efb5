// Gives each server on a shared store a folder of its own for snapshots. Calls block.

#pragma once

#include <string>

#include "api/replica/seal.h"
#include "engine/base/disk.h"

namespace api {

struct CacheFolder {
  std::string path;
  engine::Fd lock = {};  // No other process takes the folder while this is open.
};

// Takes `directory`, or else the first of its subfolders 2, 3 and so on that no process has locked.
// One with snapshots comes first. A folder that cannot be made or locked has no lock.
CacheFolder TakeCacheFolder(const std::string& directory);

// Makes the store's directory below `home`. Its name comes from the key of the store's cursors,
// which exists before the store has an id, stays in every backup, and changes with a detach.
// Logs a failure, and then returns an empty path.
std::string MakeDefaultCacheDirectory(const std::string& home, const Seal& of_cursors);

}  // namespace api
