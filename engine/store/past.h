// Reads a stream as it was at a point.

#pragma once

#include "engine/store/core.h"

namespace engine::inline libhalo {

// Returns the key's state record at `point`, if it had one. It reads the whole table up to there,
// unless `cancelled` is set. Fails with kOutOfRange if the table was compacted past the point.
absl::StatusOr<std::vector<Record>> FindPastRecord(StoreCore& core, const Stream& table,
                                                   const std::string& key, const AsOf& point,
                                                   Deadline deadline,
                                                   const std::atomic<bool>& cancelled);

// Returns where a stream of events ended at `point`, given that it now ends at `end`.
absl::StatusOr<Checkpoint> FindPastEnd(Journal& journal, const Stream& events, Position end,
                                       const AsOf& point, Deadline deadline);

}  // namespace engine::inline libhalo
