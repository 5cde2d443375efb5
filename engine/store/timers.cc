#include "engine/store/timers.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace engine::inline libhalo {

void Timers::Add(Key key, Task task, std::vector<Condition> sooner, const std::stop_token& stop) {
  if (stop.stop_possible()) {
    const auto hasten = [this, key] {
      const MutexLock lock(mutex_);
      MakeDue(key);
    };
    // The task owns the registration, because a task is never destroyed under the mutex.
    task = [task = std::move(task),
            registration = std::make_unique<std::stop_callback<decltype(hasten)>>(
                stop, hasten)]() mutable { task(); };
  }
  {
    const MutexLock lock(mutex_);
    if (!is_stopped_) {
      if (stop.stop_requested() ||
          std::ranges::any_of(sooner, [](const Condition& one) { return one.holds(); })) {
        key.when = Deadline::After({});
        sooner.clear();
      }
      Waiting& waiting = tasks_.emplace(key, Waiting{std::move(task)}).first->second;
      for (Condition& condition : sooner) {
        SharedCondition& shared = conditions_[condition.name];
        shared.holds = std::move(condition.holds);
        shared.tasks.insert(key);
        waiting.conditions.push_back(condition.name);
      }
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

Timers::Task Timers::Remove(Key key) {
  auto removed = tasks_.extract(key);
  if (removed.empty()) {
    return nullptr;
  }
  for (const Condition::Name& name : removed.mapped().conditions) {
    std::set<Key>& sharers = conditions_[name].tasks;
    sharers.erase(key);
    if (sharers.empty()) {
      conditions_.erase(name);
    }
  }
  return std::move(removed.mapped().task);
}

void Timers::Cancel(Key key) {
  Task cancelled;  // It is destroyed without the mutex.
  const MutexLock lock(mutex_);
  cancelled = Remove(key);
  if (is_stopped_) {
    changed_.SignalAll();
  }
}

void Timers::CheckConditions() {
  const MutexLock lock(mutex_);
  std::set<Key> due;
  for (const auto& [name, condition] : conditions_) {
    if (is_stopped_ || condition.holds()) {
      due.insert(condition.tasks.begin(), condition.tasks.end());
    }
  }
  for (const Key& key : due) {
    MakeDue(key);
  }
}

void Timers::MakeDue(Key key) {
  if (Task task = Remove(key)) {
    tasks_.emplace(Key{Deadline::After({}), key.serial}, Waiting{std::move(task)});
    changed_.SignalAll();
  }
}

std::size_t Timers::conditions() const {
  const MutexLock lock(mutex_);
  return conditions_.size();
}

void Timers::Stop(Duration grace) {
  const Deadline end = Deadline::After(grace);
  is_stopped_ = true;
  CheckConditions();
  std::map<Key, Waiting> rest;
  {
    const MutexLock lock(mutex_);
    while (!tasks_.empty() && changed_.WaitUntil(mutex_, end)) {
    }
    rest.swap(tasks_);
    changed_.SignalAll();
  }
  for (auto& [key, waiting] : rest) {
    waiting.task();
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
      task = Remove(tasks_.begin()->first);
    }
    task();
  }
}

}  // namespace engine::inline libhalo
