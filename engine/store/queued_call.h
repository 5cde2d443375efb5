// A QueuedCall waits for a thread. That thread or the call's timer ends it, whichever comes first.

#pragma once

#include <atomic>
#include <memory>

#include "engine/store/call.h"

namespace engine::inline libhalo {

// Thread-safe; never blocks. Make it with Start.
class QueuedCall {
 public:
  using Expire = absl::AnyInvocable<void(const absl::Status& why)>;

  QueuedCall(Timers& timers, Deadline deadline)
      : timers_(timers), expiry_(timers.NewKey(deadline)) {}

  // Runs `expire` at the deadline or when the store stops, unless a thread has taken the call.
  static std::shared_ptr<QueuedCall> Start(Timers& timers, Deadline deadline, Expire expire) {
    auto call = std::make_shared<QueuedCall>(timers, deadline);
    timers.Add(call->expiry_, [call, expire = std::move(expire)]() mutable {
      if (!call->is_taken_.exchange(true)) {
        expire(call->timers_.is_stopped() ? StoppedError() : NoThreadError());
      }
    });
    return call;
  }

  // Returns false if the call has expired. Otherwise this thread must end it.
  bool Take() {
    if (is_taken_.exchange(true)) {
      return false;
    }
    timers_.Cancel(expiry_);
    return true;
  }

 private:
  Timers& timers_;
  const Timers::Key expiry_;
  std::atomic<bool> is_taken_ = false;
};

}  // namespace engine::inline libhalo
