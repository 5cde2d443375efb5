// Reads which streams a data directory has, and renames them. Thread-safe. Blocks on the disk.

#pragma once

#include "engine/backend/journal.h"
#include "engine/sqlite/backend.h"

namespace engine::file::inline libhalo {

// Fails as OpenReadOnly does, but leaves it to the next Open to report a restore.
absl::StatusOr<Catalogue> ReadCatalogue(const std::string& dir);

// Works as Open, but a stream that has never had a row takes its name from `catalogue`.
absl::StatusOr<std::unique_ptr<Engine>> OpenAndRename(const Catalogue& catalogue, Options options);

}  // namespace engine::file::inline libhalo
