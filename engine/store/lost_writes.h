// LostHistories remembers where each history ended that this process has had to drop, so that
// Store::Health can name the writes which a restore or a failover has removed.

#pragma once

#include <deque>
#include <vector>

#include "engine/base/mutex.h"
#include "engine/health.h"
#include "engine/state/view.h"
#include "engine/table.h"

namespace engine::inline libhalo {

// Thread-safe. Never blocks.
class LostHistories {
 public:
  // Takes the last view before a rebuild. It keeps none of that view's tables alive.
  void Remember(const ViewPtr& dropped);
  // Returns what those views had and `present` lacks, or nothing while `present` is not whole.
  std::vector<LostWrites> Compare(const View& present, const std::vector<Stream>& streams) const;

 private:
  mutable Mutex mutex_;
  std::deque<View> ends_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
