#include "engine/base/ticker.h"

#include <utility>

namespace engine::inline libhalo {

Ticker::Ticker(std::string name, Duration interval, std::function<void()> tick)
    : interval_(interval),
      tick_(std::move(tick)),
      thread_(std::move(name), [this] { TickUntilStopped(); }) {}

Ticker::~Ticker() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
  }
  stopped_.SignalAll();
  thread_.Join();
}

void Ticker::TickUntilStopped() {
  while (true) {
    tick_();
    const auto next = Deadline::After(interval_);
    MutexLock lock(mutex_);
    while (!stopping_ && stopped_.WaitUntil(mutex_, next)) {
    }
    if (stopping_) {
      return;
    }
  }
}

}  // namespace engine::inline libhalo
