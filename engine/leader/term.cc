#include "engine/term.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"

namespace engine::inline libhalo {

Term::Term(Fence fence, Duration until, const Clock& clock)
    : fence_(std::move(fence)), clock_(clock), until_(until) {}

Term::Signal::~Signal() {
  if (term_ == nullptr) {
    return;
  }
  MutexLock lock(term_->mutex_);
  term_->signals_.erase(id_);
  while (term_->calling_.contains(id_)) {
    term_->changed_.Wait(term_->mutex_);
  }
}

bool Term::valid() const {
  MutexLock lock(mutex_);
  return !ended_ && GUARD("elector.own-clock", clock_.SinceBoot() < until_);
}

Duration Term::until() const {
  MutexLock lock(mutex_);
  return until_;
}

bool Term::WaitUntilEnded(Deadline deadline) {
  MutexLock lock(mutex_);
  while (!ended_ && !deadline.HasPassed()) {
    changed_.WaitUntil(mutex_, deadline);
  }
  return ended_;
}

Term::Signal Term::OnEnd(std::function<void()> stop) {
  std::uint64_t id = 0;
  {
    MutexLock lock(mutex_);
    id = next_signal_++;
    if (!ended_) {
      signals_.emplace(id, std::move(stop));
      return Signal(*this, id);
    }
  }
  stop();
  return Signal(*this, id);
}

void Term::Extend(Duration until) {
  MutexLock lock(mutex_);
  // An answer that comes when the term is over changes nothing: who was told that it is over has
  // stopped.
  if (GUARD("elector.no-revival", clock_.SinceBoot() < until_)) {
    until_ = std::max(until_, until);
  }
  changed_.SignalAll();
}

void Term::End() {
  MutexLock lock(mutex_);
  ended_ = true;
  changed_.SignalAll();
  while (!signals_.empty()) {
    const auto first = signals_.begin();
    const std::uint64_t id = first->first;
    const std::function<void()> stop = std::move(first->second);
    signals_.erase(first);
    calling_.insert(id);
    mutex_.Unlock();
    stop();
    mutex_.Lock();
    calling_.erase(id);
    changed_.SignalAll();
  }
}

void Term::RunTimer() {
  {
    MutexLock lock(mutex_);
    while (!ended_ && clock_.SinceBoot() < until_) {
      changed_.WaitUntil(mutex_, Deadline::After(until_ - clock_.SinceBoot(), clock_));
    }
    if (ended_) {
      return;
    }
  }
  Log(Severity::kWarning, "stepped down: the lease was not renewed in time",
      {{"lease", fence_.lease}, {"token", fence_.token}});
  End();
}

}  // namespace engine::inline libhalo
