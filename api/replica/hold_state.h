// HoldState says whether this replica holds a restored store until an admin confirms the restore.
// api/control/recovery/restore_hold.h decides that.

#pragma once

#include "engine/backend/verdict.h"
#include "engine/base/mutex.h"

namespace api {

inline std::string HeldMessage() {
  return engine::DescribeHistory(engine::HistoryState::kUnknown, engine::Witness::kNobody,
                                 engine::StoreUser::kServer);
}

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
