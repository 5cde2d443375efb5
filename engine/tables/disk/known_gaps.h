// A removed key stays in the store's files until those are merged, and a scan has to pass it. So a
// base remembers the intervals in which scans have met many removed keys and no other.

#pragma once

#include <map>

#include "engine/base/mutex.h"
#include "engine/tables/disk/disk_store.h"

namespace engine::inline libhalo {

// The gaps of one snapshot. Thread-safe; never blocks.
class KnownGaps {
 public:
  void Add(KeyInterval gap);
  // Cuts the first part without a gap off `keys`, in the scan's direction, and returns that part.
  // It is empty only if `keys` has no such part.
  KeyInterval TakePart(KeyInterval& keys, bool descending) const;

 private:
  mutable Mutex mutex_;
  std::map<std::string, std::string> begin_by_end_ ABSL_GUARDED_BY(mutex_);  // No two gaps touch.
};

}  // namespace engine::inline libhalo
