// Finds and locks the folders of snapshots (api/replica/cache_folder.h). Calls block.

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/disk.h"

namespace api {

// Both return paths in a fixed order, and nothing for what cannot be read.
// The first returns `directory`, and then its subfolders 2, 3 and so on that exist.
std::vector<std::string> CacheFoldersIn(const std::string& directory);
// The second returns the snapshots, also those that are unfinished or of lost histories.
std::vector<std::string> SnapshotFilesIn(const std::string& folder);

// Fails with kAborted if another process holds the folder or has just removed it, and with
// kUnavailable if it cannot be locked at all.
absl::StatusOr<engine::Fd> LockFolder(const std::string& folder);

}  // namespace api
