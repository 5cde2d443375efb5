// HoldState says whether this replica holds a restored store until an admin confirms the restore.
// api/control/recovery/restore_hold.h decides that.

#pragma once

#include "engine/base/mutex.h"

namespace api {

inline constexpr char kHeldMessage[] =
    "the store was restored or copied, and no replica remembers its later kills and revocations; "
    "start a replica that does, or repeat them and run `halo recover confirm --reason TEXT`";

// Thread-safe; only AwaitEnd blocks.
class HoldState {
 public:
  bool is_held() const {
    const engine::MutexLock lock(mutex_);
    return is_held_;
  }

  void Set(bool is_held) {
    const engine::MutexLock lock(mutex_);
    is_held_ = is_held;
    changed_.SignalAll();
  }

  void AwaitEnd(engine::Deadline deadline) {
    const engine::MutexLock lock(mutex_);
    while (is_held_ && changed_.WaitUntil(mutex_, deadline)) {
    }
  }

 private:
  mutable engine::Mutex mutex_;
  engine::CondVar changed_;
  bool is_held_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace api
