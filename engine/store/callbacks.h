// Callbacks limits a store's Async calls, and runs their callbacks on one thread.

#pragma once

#include <absl/functional/function_ref.h>

#include "engine/base/workers.h"
#include "engine/store.h"
#include "engine/store/call_watch.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {

// Thread-safe.
class Callbacks {
 public:
  explicit Callbacks(std::size_t max_calls) : max_calls_(max_calls) {}

  // While it exists, this thread's writes to the store have the fence unless they name one. So have
  // those of the callbacks of the calls that it begins.
  class FenceScope {
   public:
    FenceScope(const Callbacks* of, std::optional<Fence> fence);
    ~FenceScope();
    FenceScope(const FenceScope&) = delete;
    FenceScope& operator=(const FenceScope&) = delete;

   private:
    friend Callbacks;

    const Callbacks* const of_;
    const std::optional<Fence> fence_;
    const FenceScope* const outer_;
  };
  std::optional<Fence> default_fence() const;

  // Calls `start` with a callback that any thread may run, and that hands its result to `done`.
  // If `refusal` is an error or too many calls are in flight, `done` gets an error instead.
  // The result is a Status or a StatusOr.
  template <class Result, class Start>
  void Run(CallWatch::Begun watched, absl::Status refusal, Store::Callback<Result> done,
           Start start) {
    if (std::optional<Fence> fence = default_fence()) {
      done = [this, fence = std::move(fence), done = std::move(done)](Result result) mutable {
        const FenceScope fenced(this, std::move(fence));
        done(std::move(result));
      };
    }
    if (refusal.ok()) {
      refusal = Admit();
    }
    auto end = [this, is_admitted = refusal.ok(), watched = std::move(watched),
                done = std::move(done)](Result result) mutable {
      Post(is_admitted, [watched = std::move(watched), done = std::move(done),
                         result = std::move(result)]() mutable {
        watched.End(result);
        done(std::move(result));
      });
    };
    refusal.ok() ? start(std::move(end)) : end(refusal);
  }

  std::size_t in_flight() const;

  // Refuses all further calls.
  void Stop() { is_stopped_ = true; }
  // Waits until the callbacks of all admitted calls have run, unless one of them calls it.
  void WaitForAdmitted();
  // Runs the callbacks of all calls, also of those that they begin, and ends the thread. A callback
  // may call it. REQUIRES: Stop has been called.
  void Finish();

 private:
  // A callback may destroy the store, and this outlives that.
  struct Counts {
    Mutex mutex;
    CondVar drained;
    std::size_t in_flight ABSL_GUARDED_BY(mutex) = 0;
    bool is_running ABSL_GUARDED_BY(mutex) = false;
  };

  absl::Status Admit();
  void Post(bool was_admitted, absl::AnyInvocable<void()> callback);

  const std::size_t max_calls_;
  std::atomic<bool> is_stopped_ = false;
  const std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
  Workers thread_{"store-callbacks", 1};
};

}  // namespace engine::inline libhalo
