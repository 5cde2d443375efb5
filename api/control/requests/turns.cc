#include "api/control/requests/turns.h"

#include "engine/base/guard.h"

namespace api {

absl::Status CloneTurns::Enter(const std::string& subject, bool is_only) {
  engine::MutexLock lock(mutex_);
  if (is_only && !GUARD("requests.one-place", std::ranges::count(subjects_, subject) == 0)) {
    return absl::AlreadyExistsError(subject);
  }
  if (std::ssize(subjects_) == kPlaces) {
    return absl::ResourceExhaustedError("too many proposals are waiting");
  }
  // The address of a deque's element is stable.
  const std::string* place = &subjects_.emplace_back(subject);
  while (!retried_.empty() || &subjects_.front() != place) {
    Wait();
  }
  return absl::OkStatus();
}

void CloneTurns::Leave() {
  engine::MutexLock lock(mutex_);
  subjects_.pop_front();
  left_.SignalAll();
}

bool CloneTurns::EnterRetry(const std::string& subject) {
  engine::MutexLock lock(mutex_);
  if (!subjects_.empty()) {
    return false;
  }
  retried_ = subject;
  yield_at_ = engine::Deadline::Infinite();
  return true;
}

bool CloneTurns::MustRetryYield() {
  engine::MutexLock lock(mutex_);
  return yield_at_.HasPassed();
}

void CloneTurns::LeaveRetry() {
  engine::MutexLock lock(mutex_);
  retried_.clear();
  left_.SignalAll();
}

void CloneTurns::AwaitRetryOf(const std::string& subject) {
  engine::MutexLock lock(mutex_);
  while (retried_ == subject) {
    Wait();
  }
}

void CloneTurns::Wait() {
  yield_at_ = yield_at_.EarlierOf(engine::Deadline::After(std::chrono::seconds(2)));
  left_.Wait(mutex_);
}

}  // namespace api
