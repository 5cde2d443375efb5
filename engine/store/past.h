// Reads a stream as it was at a point.

#pragma once

#include "engine/follower.h"
#include "engine/store.h"

namespace engine::inline libhalo {

// Returns the key's state record at `point`, if it had one. It reads the whole table up to there.
// Fails with kOutOfRange if the table was compacted past the point.
absl::StatusOr<std::vector<Record>> FindPastRecord(Journal& journal, const Stream& table,
                                                   const std::string& key, AsOf point,
                                                   Deadline deadline);

}  // namespace engine::inline libhalo
