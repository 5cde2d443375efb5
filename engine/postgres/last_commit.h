// LastCommit remembers this process's last commit that the synchronous standbys acknowledged. If
// the journal still ends there, they have all of it.

#pragma once

#include "engine/base/mutex.h"
#include "engine/journal.h"

namespace engine::postgres::inline libhalo {

// Thread-safe; never blocks.
class LastCommit {
 public:
  void Set(const Origin& origin, Tx tx) {
    MutexLock lock(mutex_);
    origin_ = origin;
    tx_ = tx;
  }
  bool Is(const Origin& origin, Tx tx) const {
    MutexLock lock(mutex_);
    return origin_ == origin && tx_ == tx;
  }

 private:
  mutable Mutex mutex_;
  Origin origin_ ABSL_GUARDED_BY(mutex_);
  Tx tx_ ABSL_GUARDED_BY(mutex_) = Tx::kBeforeFirst;
};

}  // namespace engine::postgres::inline libhalo
