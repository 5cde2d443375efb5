// Reads which streams a data directory has. Thread-safe. Blocks on the disk.

#pragma once

#include "engine/backend/journal.h"

namespace engine::file::inline libhalo {

// Fails as OpenReadOnly does, but leaves it to the next Open to report a restore.
absl::StatusOr<Catalogue> ReadCatalogue(const std::string& dir);

}  // namespace engine::file::inline libhalo
