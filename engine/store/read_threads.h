// ReadThreads runs the functions of ReadAsync, of which most are quick and some are very slow.

#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "engine/base/mutex.h"
#include "engine/base/workers.h"

namespace engine::inline libhalo {

// Thread-safe. One thread takes task after task, because waking another costs more than a quick
// read. While tasks wait, a second thread stands by, and takes over if the queue hardly moves.
class ReadThreads {
 public:
  static constexpr std::size_t kMaxThreads = 64;

  // Never blocks. After Finish it drops the task.
  void Post(absl::AnyInvocable<void()> task);
  // Returns when all tasks have run.
  void Finish();
  bool IsOwnThread() const { return threads_.IsOwnThread(); }

 private:
  void CallStandby() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns this thread's turn once it is needed, or nothing once the queue is empty.
  std::optional<std::uint64_t> StandBy();
  // Returns null, and ends the turn, if the queue is empty.
  absl::AnyInvocable<void()> Take(std::uint64_t turn);

  Mutex mutex_;
  CondVar needs_thread_;
  std::deque<absl::AnyInvocable<void()>> tasks_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t taken_ ABSL_GUARDED_BY(mutex_) = 0;
  std::uint64_t newest_turn_ ABSL_GUARDED_BY(mutex_) = 0;
  // Whether the thread of the newest turn still takes tasks. Those of earlier turns are slow.
  bool is_served_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_standby_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_finished_ ABSL_GUARDED_BY(mutex_) = false;
  Workers threads_{"store-queries", kMaxThreads};
};

}  // namespace engine::inline libhalo
