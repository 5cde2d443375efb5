// Creates `halo.db`, empty or from a directory of format 1, so that it appears whole or not at all.

#pragma once

#include "engine/backend/journal.h"
#include "engine/sqlite/connection.h"
#include "engine/sqlite/directory.h"

namespace engine::sqlite::inline libhalo {

// Finishes or repeats an attempt that was interrupted, and does nothing if the file is there.
// REQUIRES: the directory is open for writing.
absl::Status CreateIfMissing(const Directory& directory, const Catalogue& catalogue,
                             const std::string& parameters);

// Copies a directory of format 1 into a temporary database. Fails with kNotFound if it holds no
// store.
absl::StatusOr<std::unique_ptr<Connection>> CreateTemporaryCopy(const Directory& directory);

}  // namespace engine::sqlite::inline libhalo
