// What making a backup and restoring one have in common. Thread-safe. Calls block on the disk.

#pragma once

#include <string>
#include <vector>

#include "engine/backend/journal.h"
#include "engine/sqlite/connection.h"

namespace engine::file::inline libhalo {

// Fills the empty file `path` with a durable copy that has no write-ahead log and is marked as a
// backup. Checks every page, row and digest of it, and returns where its streams end.
absl::StatusOr<std::vector<StreamTail>> CopyAndVerify(sqlite::Connection& source,
                                                      const std::string& path);

// Whether two open files belong to the same user.
bool HaveOneOwner(int first, int second);

}  // namespace engine::file::inline libhalo
