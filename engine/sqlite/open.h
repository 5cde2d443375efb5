// Opens `halo.db`, and refuses a file that is foreign, damaged or behind its head mark.

#pragma once

#include "engine/backend/journal.h"
#include "engine/sqlite/connection.h"
#include "engine/sqlite/directory.h"

namespace engine::sqlite::inline libhalo {

// Returns the connection that writes. Its commits are durable, and so is all that it can read.
// `lost_streams` gets the result of CheckMark.
absl::StatusOr<std::unique_ptr<Connection>> OpenWriter(const Directory& directory,
                                                       const std::string& parameters,
                                                       std::uint64_t* lost_streams = nullptr);

// Returns a connection that sees the store as it is now for as long as it stays open.
absl::StatusOr<std::unique_ptr<Connection>> OpenSnapshot(const Directory& directory);
// Does the same, and compares the store with `mark` in the place of its head mark.
absl::StatusOr<std::unique_ptr<Connection>> OpenSnapshot(const Directory& directory,
                                                         const Cursors& mark);

// As OpenSnapshot, but writes no file at all. REQUIRES: no process writes to the directory.
absl::StatusOr<std::unique_ptr<Connection>> OpenStopped(const Directory& directory);

}  // namespace engine::sqlite::inline libhalo
