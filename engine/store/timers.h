// Timers runs short tasks at their time, or as soon as one of their conditions holds.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <stop_token>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace engine::inline libhalo {

// Thread-safe. Its thread starts with the first task. Neither tasks nor conditions may block.
class Timers {
 public:
  using Task = absl::AnyInvocable<void()>;

  struct Condition {
    struct Name {
      friend auto operator<=>(const Name&, const Name&) = default;

      const void* subject;
      std::uint64_t part = 0;
      std::uint64_t value = 0;
    };

    Name name;                    // Conditions of one name are equal, so only one of them runs.
    std::function<bool()> holds;  // It must not call this object.
  };

  struct Key {
    Deadline when;
    std::uint64_t serial;
    bool operator<(const Key& other) const {
      return when < other.when || (!(other.when < when) && serial < other.serial);
    }
  };
  Key NewKey(Deadline when) { return {when, ++serials_}; }

  // Runs the task once. A request to `stop` makes it due. After Stop, it runs at once and on the
  // calling thread.
  void Add(Key key, Task task, std::vector<Condition> sooner = {},
           const std::stop_token& stop = {});
  void Cancel(Key key);

  // Call this when a condition may have become true.
  void CheckConditions();
  // Returns how many conditions that call runs.
  std::size_t conditions() const;
  bool has_conditions() const { return conditions() > 0; }

  // Takes all conditions for true, waits for up to `grace` until no task is left, and then runs the
  // rest early. A task can tell that by `is_stopped`.
  void Stop(Duration grace);
  bool is_stopped() const { return is_stopped_; }
  // REQUIRES: Stop has returned.
  void Join() { thread_.Join(); }

 private:
  struct Waiting {
    Task task;
    std::vector<Condition::Name> conditions = {};
  };
  struct SharedCondition {
    std::function<bool()> holds;
    std::set<Key> tasks = {};
  };

  // Removes a task, and the conditions that no other task has. Returns null if it is not there.
  Task Remove(Key key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void MakeDue(Key key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RunUntilStopped();

  std::atomic<std::uint64_t> serials_ = 0;
  std::atomic<bool> is_stopped_ = false;
  mutable Mutex mutex_;
  CondVar changed_;
  std::map<Key, Waiting> tasks_ ABSL_GUARDED_BY(mutex_);
  std::map<Condition::Name, SharedCondition> conditions_ ABSL_GUARDED_BY(mutex_);
  Deadline wakes_at_ ABSL_GUARDED_BY(mutex_) = Deadline::Infinite();
  bool has_thread_ ABSL_GUARDED_BY(mutex_) = false;
  Thread thread_;
};

}  // namespace engine::inline libhalo
