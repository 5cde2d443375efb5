// Backs up a data directory (docs/library/running.md).

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/record.h"

namespace engine::file::inline libhalo {

// Writes a verified copy of the store in `dir` to the new file `path`, whether or not a process is
// writing to the store, and returns where the copy's streams end. Blocks.
//
// Fails with
//   kNotFound            the directory has no store
//   kAlreadyExists       `path` exists
//   kDataLoss            the store is damaged; the message names the file and the place
//   kFailedPrecondition  the directory has a format that this release cannot read
//   kUnavailable         the disk refused an operation
absl::StatusOr<std::vector<StreamTail>> Backup(const std::string& dir, const std::string& path);

}  // namespace engine::file::inline libhalo
