// Below a stream's floor, a walk cannot tell a lost row from one that compaction has removed. A
// caller that must have seen every remaining row proves the floor before it walks.

#pragma once

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// Reads the rows up to the floor from one cut of the store, and fails with kDataLoss unless they
// are those that compaction has left. Thread-safe; blocks on the store.
absl::Status ProveFloor(Journal& journal, StreamId stream, Deadline deadline);

}  // namespace engine::inline libhalo
