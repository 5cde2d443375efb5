// RecentRows keeps the rows that a process has just folded. A subscriber at the end of its stream
// takes them from here, so that the database does not send each row a second time.

#pragma once

#include <atomic>
#include <deque>
#include <map>

#include "engine/base/mutex.h"
#include "engine/read/page_cache.h"

namespace engine::inline libhalo {

// Thread-safe; never blocks. It keeps rows for a second, and only while somebody reads them.
class RecentRows {
 public:
  explicit RecentRows(const Clock& clock = SystemClock()) : clock_(clock) {}

  // A follower calls this for each row that it folds.
  void Add(const Record& row);
  // Returns all rows from `request.from` to `request.end`, whose digest is `end`, or else null.
  JournalPagePtr Read(const PageRequest& request, Digest end);

 private:
  struct Kept {
    Record row;
    Duration until;
  };

  void DropOld(Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Clock& clock_;
  std::atomic<bool> is_wanted_ = false;
  Mutex mutex_;
  Duration wanted_until_ ABSL_GUARDED_BY(mutex_) = {};
  std::deque<Kept> kept_ ABSL_GUARDED_BY(mutex_);
  std::size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  // No kept row of a stream is from a history before this one.
  std::map<StreamId, std::uint64_t> histories_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
