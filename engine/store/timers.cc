#include "engine/store/timers.h"

#include <utility>

namespace engine::inline libhalo {

void Timers::Add(Key key, Task task, Condition sooner) {
  {
    const MutexLock lock(mutex_);
    if (!is_stopped_) {
      if (sooner && sooner()) {
        key.when = Deadline::After({});
      } else if (sooner) {
        conditions_.emplace(key, std::move(sooner));
      }
      tasks_.emplace(key, std::move(task));
      if (!std::exchange(has_thread_, true)) {
        thread_ = Thread("store-timers", [this] { RunUntilStopped(); });
      } else if (key.when < wakes_at_) {
        changed_.SignalAll();
      }
      return;
    }
  }
  task();
}

void Timers::Cancel(Key key) {
  decltype(tasks_)::node_type cancelled;  // It is destroyed without the mutex.
  const MutexLock lock(mutex_);
  cancelled = tasks_.extract(key);
  conditions_.erase(key);
  if (is_stopped_) {
    changed_.SignalAll();
  }
}

void Timers::CheckConditions() {
  const MutexLock lock(mutex_);
  for (auto entry = conditions_.begin(); entry != conditions_.end();) {
    if (!is_stopped_ && !entry->second()) {
      ++entry;
      continue;
    }
    auto due = tasks_.extract(entry->first);
    due.key().when = Deadline::After({});
    tasks_.insert(std::move(due));
    entry = conditions_.erase(entry);
    changed_.SignalAll();
  }
}

bool Timers::has_conditions() const {
  const MutexLock lock(mutex_);
  return !conditions_.empty();
}

void Timers::Stop(Duration grace) {
  const Deadline end = Deadline::After(grace);
  is_stopped_ = true;
  CheckConditions();
  std::map<Key, Task> rest;
  {
    const MutexLock lock(mutex_);
    while (!tasks_.empty() && changed_.WaitUntil(mutex_, end)) {
    }
    rest.swap(tasks_);
    changed_.SignalAll();
  }
  for (auto& [key, task] : rest) {
    task();
  }
}

void Timers::RunUntilStopped() {
  while (true) {
    Task task;
    {
      const MutexLock lock(mutex_);
      while (tasks_.empty() || !tasks_.begin()->first.when.HasPassed()) {
        if (tasks_.empty() && is_stopped_) {
          changed_.SignalAll();
          return;
        }
        wakes_at_ = tasks_.empty() ? Deadline::Infinite() : tasks_.begin()->first.when;
        changed_.WaitUntil(mutex_, wakes_at_);
      }
      conditions_.erase(tasks_.begin()->first);
      task = std::move(tasks_.extract(tasks_.begin()).mapped());
    }
    task();
  }
}

}  // namespace engine::inline libhalo
