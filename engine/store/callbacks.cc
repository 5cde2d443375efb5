#include "engine/store/callbacks.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/store/call.h"

namespace engine::inline libhalo {
namespace {

thread_local const Callbacks::FenceScope* fence_scope = nullptr;

}  // namespace

absl::Status Callbacks::Admit() {
  // A callback may always begin another call, and nobody must wait for the end of that chain.
  if (is_stopped_) {
    return StoppedError();
  }
  const MutexLock lock(counts_->mutex);
  if (!GUARD("library.max-calls", counts_->in_flight < max_calls_)) {
    return absl::ResourceExhaustedError(
        absl::StrFormat("%d calls are in flight, which is StoreOptions::max_calls", max_calls_));
  }
  ++counts_->in_flight;
  return absl::OkStatus();
}

// A call leaves its place before its callback runs, so that the callback can begin the next one.
void Callbacks::Post(bool was_admitted, absl::AnyInvocable<void()> callback) {
  thread_.Post([was_admitted, counts = counts_, callback = std::move(callback)]() mutable {
    {
      const MutexLock lock(counts->mutex);
      counts->in_flight -= was_admitted ? 1 : 0;
      counts->is_running = was_admitted;
    }
    const absl::Status ran = RunUserCode(AllowedCalls::kAll, [&callback] {
      std::exchange(callback, nullptr)();
      return absl::OkStatus();
    });
    if (!ran.ok()) {
      Log(Severity::kError, "a callback has failed", {{"why", MessageOf(ran)}});
    }
    const MutexLock lock(counts->mutex);
    counts->is_running = false;
    counts->drained.SignalAll();
  });
}

Callbacks::FenceScope::FenceScope(const Callbacks* of, std::optional<Fence> fence)
    : of_(of), fence_(std::move(fence)), outer_(std::exchange(fence_scope, this)) {}

Callbacks::FenceScope::~FenceScope() {
  fence_scope = outer_;
}

std::optional<Fence> Callbacks::default_fence() const {
  return GUARD("library.leader-thread", fence_scope == nullptr || fence_scope->of_ != this)
             ? std::nullopt
             : fence_scope->fence_;
}

std::size_t Callbacks::in_flight() const {
  const MutexLock lock(counts_->mutex);
  return counts_->in_flight;
}

void Callbacks::WaitForAdmitted() {
  const MutexLock lock(counts_->mutex);
  while (!thread_.IsOwnThread() && (counts_->in_flight > 0 || counts_->is_running)) {
    counts_->drained.Wait(counts_->mutex);
  }
}

void Callbacks::Finish() {
  WaitForAdmitted();
  while (thread_.IsOwnThread() && in_flight() > 0) {
    thread_.RunNext();
  }
  thread_.Finish();
}

}  // namespace engine::inline libhalo
