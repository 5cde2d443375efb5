// LostHistories remembers where each history ended that this process has had to drop, so that
// Store::Health can name the writes which a restore or a failover has removed.

#pragma once

#include <deque>
#include <vector>

#include "engine/base/mutex.h"
#include "engine/health.h"
#include "engine/startup/snapshot.h"
#include "engine/state/view.h"
#include "engine/table.h"

namespace engine::inline libhalo {

// Another store's history, or a part of one, tells nothing about this store's writes.
bool IsWholeOwnHistory(const View& view);
// Whether `present` is the same store as `end`, and lacks some of its writes.
bool HasLost(const View& present, const View& end);
// Returns where the streams of a snapshot end. Only the lineage has its image. Blocks on the disk,
// and fails as SnapshotDirectory::LoadStream does.
absl::StatusOr<View> ReadEndOfHistory(const SnapshotDirectory& directory, const std::string& name);

// Thread-safe. Never blocks.
class LostHistories {
 public:
  // Takes the last view before a rebuild. It keeps none of that view's tables alive.
  void Remember(const View& dropped);
  // Returns what those views had and `present` lacks, or nothing while `present` is not whole.
  std::vector<LostWrites> Compare(const View& present, const std::vector<Stream>& streams) const;

 private:
  mutable Mutex mutex_;
  std::deque<View> ends_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
