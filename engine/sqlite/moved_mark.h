// A data directory whose store has been copied elsewhere has a mark, so that nobody goes on writing
// to both. Calls block on the disk.

#pragma once

#include <string>

#include <absl/status/status.h>

namespace engine::sqlite::inline libhalo {

absl::Status MarkAsMoved(const std::string& dir);
// Fails with kNotFound if the directory has no mark.
absl::Status RemoveMovedMark(const std::string& dir);
// Fails with kFailedPrecondition if it has one.
absl::Status CheckNotMoved(const std::string& dir);

}  // namespace engine::sqlite::inline libhalo
