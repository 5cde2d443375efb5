// Awaited hands one result from a callback to a thread that waits for it.

#pragma once

#include <optional>
#include <utility>

#include <absl/status/statusor.h>

#include "engine/base/mutex.h"

namespace engine::inline libhalo {

// Thread-safe. Share it with the callback, which may outlive the wait.
template <class T>
class Awaited {
 public:
  void Set(absl::StatusOr<T> result) {
    {
      const MutexLock lock(mutex_);
      result_ = std::move(result);
    }
    is_set_.Signal();
  }

  absl::StatusOr<T> Wait(Deadline deadline = Deadline::Infinite()) {
    const MutexLock lock(mutex_);
    while (!result_ && is_set_.WaitUntil(mutex_, deadline)) {
    }
    return result_ ? *result_ : absl::DeadlineExceededError("the store did not answer in time");
  }

  // Waits for as long as it takes, and moves the result out.
  absl::StatusOr<T> Take() {
    const MutexLock lock(mutex_);
    while (!result_) {
      is_set_.Wait(mutex_);
    }
    return *std::move(result_);
  }

 private:
  Mutex mutex_;
  CondVar is_set_;
  std::optional<absl::StatusOr<T>> result_ ABSL_GUARDED_BY(mutex_);
};

inline void SleepFor(Duration time) {
  Awaited<bool>().Wait(Deadline::After(time)).IgnoreError();
}

}  // namespace engine::inline libhalo
