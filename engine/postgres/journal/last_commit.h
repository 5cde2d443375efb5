// LastCommit remembers this process's last commit that the synchronous standbys acknowledged. If
// the journal still ends there, they have all of it. It forgets the commit after kProofLifetime,
// because a standby may have been promoted since, and may have newer writes.

#pragma once

#include "engine/backend/journal.h"
#include "engine/base/clock.h"
#include "engine/base/guard.h"
#include "engine/base/mutex.h"

namespace engine::postgres::inline libhalo {

// Thread-safe; never blocks.
class LastCommit {
 public:
  // `sent` is a boot time from before the commit was sent.
  void Set(const Origin& origin, Tx tx, Duration sent) {
    MutexLock lock(mutex_);
    origin_ = origin;
    tx_ = tx;
    sent_ = sent;
  }
  bool Is(const Origin& origin, Tx tx) const {
    MutexLock lock(mutex_);
    return origin_ == origin && tx_ == tx &&
           GUARD("postgres.last-commit-age", SystemClock().SinceBoot() - sent_ <= kProofLifetime);
  }

 private:
  mutable Mutex mutex_;
  Origin origin_ ABSL_GUARDED_BY(mutex_);
  Tx tx_ ABSL_GUARDED_BY(mutex_) = Tx::kBeforeFirst;
  Duration sent_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace engine::postgres::inline libhalo
