// A Call is one read or write of a store. It needs no thread while it waits.

#pragma once

#include <memory>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "engine/base/await.h"
#include "engine/store/timers.h"

namespace engine::inline libhalo {

// Repeats an attempt while it fails in a way that a restart, failover or restore explains.
// Thread-safe. Make it with std::make_shared; it keeps itself alive until it has ended.
class Call : public std::enable_shared_from_this<Call> {
 public:
  virtual ~Call() = default;
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  // A request to `stop` ends the call with kCancelled.
  void Start(const std::stop_token& stop = {});
  // Makes one attempt although the timers have stopped. That must end by its deadline on its own.
  void StartAfterStop() { Attempt(); }

 protected:
  // No attempt begins after `deadline`, and one that is under way is abandoned `grace` later.
  Call(Timers& timers, Deadline deadline, Duration grace = {});

  // Begins an attempt, which must end with EndAttempt. It must not block.
  virtual void Attempt() = 0;
  // Runs exactly once. If `status` is an error, an attempt may still be under way.
  virtual void Finish(const absl::Status& status) = 0;

  void EndAttempt(const absl::Status& status);
  Deadline deadline() const { return deadline_; }
  const std::atomic<bool>& has_ended() const { return has_ended_; }

 private:
  void AttemptUnlessStopped();
  void Abandon();
  void End(const absl::Status& status);

  Timers& timers_;
  const Deadline deadline_;
  const Timers::Key abandon_key_;
  std::stop_token stop_;  // Start sets it before another thread knows the call.
  std::atomic<bool> has_ended_ = false;
  Mutex mutex_;
  absl::Status last_error_ ABSL_GUARDED_BY(mutex_);
  Duration pause_ ABSL_GUARDED_BY(mutex_) = {};
  Deadline damage_deadline_ ABSL_GUARDED_BY(mutex_) = Deadline::Infinite();
};

absl::Status StoppedError();
absl::Status CancelledByCallerError();
absl::Status NoThreadError();

// Returns the status of `read`, or kResourceExhausted if it throws std::bad_alloc or returns an
// error that IsOutOfMemory.
absl::Status CatchOutOfMemory(absl::FunctionRef<absl::Status()> read);

// Turns a function that takes a callback into one that blocks.
template <class T, class Start>
absl::StatusOr<T> Await(Start start) {
  const auto awaited = std::make_shared<Awaited<T>>();
  start([awaited](absl::StatusOr<T> result) { awaited->Set(std::move(result)); });
  return awaited->Take();
}

}  // namespace engine::inline libhalo
