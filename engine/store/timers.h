// Timers runs short tasks at their time, or as soon as their condition holds.

#pragma once

#include <atomic>
#include <cstdint>
#include <map>

#include <absl/functional/any_invocable.h>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace engine::inline libhalo {

// Thread-safe. Its thread starts with the first task. Neither tasks nor conditions may block.
class Timers {
 public:
  using Task = absl::AnyInvocable<void()>;
  // It must not call this object.
  using Condition = std::function<bool()>;

  struct Key {
    Deadline when;
    std::uint64_t serial;
    bool operator<(const Key& other) const {
      return when < other.when || (!(other.when < when) && serial < other.serial);
    }
  };
  Key NewKey(Deadline when) { return {when, ++serials_}; }

  // Runs the task once. After Stop, it does so at once and on the calling thread.
  void Add(Key key, Task task, Condition sooner = {});
  void Cancel(Key key);

  // Call this when a condition may have become true.
  void CheckConditions();
  bool has_conditions() const;

  // Takes all conditions for true, waits for up to `grace` until no task is left, and then runs the
  // rest early. A task can tell that by `is_stopped`.
  void Stop(Duration grace);
  bool is_stopped() const { return is_stopped_; }
  // REQUIRES: Stop has returned.
  void Join() { thread_.Join(); }

 private:
  void RunUntilStopped();

  std::atomic<std::uint64_t> serials_ = 0;
  std::atomic<bool> is_stopped_ = false;
  mutable Mutex mutex_;
  CondVar changed_;
  std::map<Key, Task> tasks_ ABSL_GUARDED_BY(mutex_);
  std::map<Key, Condition> conditions_ ABSL_GUARDED_BY(mutex_);
  Deadline wakes_at_ ABSL_GUARDED_BY(mutex_) = Deadline::Infinite();
  bool has_thread_ ABSL_GUARDED_BY(mutex_) = false;
  Thread thread_;
};

}  // namespace engine::inline libhalo
