// A data directory whose store has been copied elsewhere has a mark, so that nobody goes on writing
// to both. Calls block on the disk.

#pragma once

#include <string>

#include <absl/status/status.h>

#include "engine/backend/load.h"
#include "engine/sqlite/directory.h"

namespace engine::sqlite::inline libhalo {

// Marks `source` and then commits its copy, so that no crash leaves two stores that take writes.
// After an error the mark stays only if `target` may have committed.
// REQUIRES: `source` has been open for moving since before it was read.
absl::Status CommitMove(const Directory& source, Loader& target);
// Fails with kNotFound if the directory has no mark, and with kFailedPrecondition during a move.
absl::Status RemoveMovedMark(const std::string& dir);
// Fails with kFailedPrecondition if it has one.
absl::Status CheckNotMoved(const std::string& dir);

}  // namespace engine::sqlite::inline libhalo
