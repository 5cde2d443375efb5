// UndoQuota keeps one team from taking all places in the queue of undos.

#pragma once

#include <vector>

#include "api/access/caller.h"
#include "engine/base/guard.h"
#include "engine/base/mutex.h"

namespace api {

// Thread-safe; never blocks.
class UndoQuota {
 public:
  static constexpr int kMaxWaiting = 8;

  // Returns false if kMaxWaiting requests with the same grants wait already.
  bool Enter(const Call& call) {
    const engine::MutexLock lock(mutex_);
    // The dispatcher may still refuse a request that has entered.
    std::erase_if(waiting_, [](const Waiting& one) { return one.request.expired(); });
    if (!GUARD("undo.quota",
               std::ranges::count(waiting_, call.caller.grants, &Waiting::grants) < kMaxWaiting)) {
      return false;
    }
    waiting_.push_back({call.caller.grants, call.request});
    return true;
  }

  void Leave(const Call& call) {
    const engine::MutexLock lock(mutex_);
    std::erase_if(waiting_, [&](const Waiting& one) { return one.request.lock() == call.request; });
  }

 private:
  struct Waiting {
    std::vector<Grant> grants;
    RequestPtr::weak_type request;
  };

  engine::Mutex mutex_;
  std::vector<Waiting> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
