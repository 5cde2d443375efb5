// Commits the record of unique indexes (engine/tables/unique_indexes.h) when a store opens, and
// when a program drops an index.

#pragma once

#include "engine/store/core.h"

namespace engine::inline libhalo {

// Puts the unique indexes that the process declares in force, and those that have been dropped only
// with `includes_dropped`. Fails as a write does.
absl::Status RecordUniqueIndexes(StoreCore& core, bool includes_dropped);

}  // namespace engine::inline libhalo
