// Turns limits how many threads do some work at the same time.

#pragma once

#include <absl/cleanup/cleanup.h>
#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include "engine/base/mutex.h"

namespace engine::inline libhalo {

// Thread-safe.
class Turns {
 public:
  explicit Turns(int limit) : free_(limit) {}

  // Waits for a turn, and returns what `work` returns. Fails with kDeadlineExceeded without one.
  absl::Status Run(Deadline deadline, absl::FunctionRef<absl::Status()> work) {
    {
      const MutexLock lock(mutex_);
      while (free_ == 0) {
        if (!freed_.WaitUntil(mutex_, deadline)) {
          return absl::DeadlineExceededError("other reads of the past took too long");
        }
      }
      --free_;
    }
    const absl::Cleanup end_turn = [this] {
      const MutexLock lock(mutex_);
      ++free_;
      freed_.SignalAll();
    };
    return work();
  }

 private:
  Mutex mutex_;
  CondVar freed_;
  int free_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
