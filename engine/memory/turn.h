// Turn is a lock that may be held across blocking calls and is awaited with a deadline.

#pragma once

#include <list>
#include <memory>

#include "engine/base/guard.h"
#include "engine/base/mutex.h"

namespace engine::memory::inline libhalo {

class Turn {
  struct Release {
    void operator()(Turn* turn) const {
      const MutexLock lock(turn->mutex_);
      turn->taken_ = false;
      turn->released_.SignalAll();
    }
  };

 public:
  using Held = std::unique_ptr<Turn, Release>;

  // Callers are served in order of arrival, so that a busy committer cannot starve a lease's
  // renewal. Returns null if the deadline passes first.
  Held Take(Deadline deadline) {
    const MutexLock lock(mutex_);
    const auto place = queue_.emplace(queue_.end());
    while ((taken_ || place != queue_.begin()) && !deadline.HasPassed()) {
      released_.WaitUntil(mutex_, deadline);
    }
    const bool is_ours = !taken_ && place == queue_.begin();
    queue_.erase(place);
    taken_ = taken_ || GUARD_AGAINST("memory.lock", is_ours);
    return Held(is_ours ? this : nullptr);
  }

 private:
  Mutex mutex_;
  CondVar released_;
  std::list<bool> queue_ ABSL_GUARDED_BY(mutex_);
  bool taken_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace engine::memory::inline libhalo
