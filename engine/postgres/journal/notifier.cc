#include "engine/postgres/journal/notifier.h"

#include <utility>

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kNotifyRetryPause = std::chrono::milliseconds(250);

}  // namespace

Notifier::Notifier(std::function<absl::Status()> send, Duration interval)
    : send_(std::move(send)),
      interval_(interval),
      thread_("wake-notify", [this] { SendUntilStopped(); }) {}

Notifier::~Notifier() {
  {
    MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  requested_.Signal();
  stopped_.Signal();
  thread_.Join();
}

void Notifier::Request() {
  {
    MutexLock lock(mutex_);
    is_due_ = true;
  }
  requested_.Signal();
}

void Notifier::SendUntilStopped() {
  Deadline not_before = Deadline::After(Duration::zero());
  bool failed = false;
  while (WaitForTurn(not_before, failed)) {
    failed = !send_().ok();
    not_before = Deadline::After(failed ? kNotifyRetryPause : interval_);
  }
}

bool Notifier::WaitForTurn(Deadline not_before, bool last_failed) {
  MutexLock lock(mutex_);
  while (!is_stopping_ && !not_before.HasPassed()) {
    stopped_.WaitUntil(mutex_, not_before);
  }
  while (!is_stopping_ && !is_due_ && !last_failed) {
    requested_.Wait(mutex_);
  }
  const bool was_due = std::exchange(is_due_, false);
  return !is_stopping_ || (was_due && !last_failed);
}

}  // namespace engine::postgres::inline libhalo
