// TrustedClock gives the time to every job that removes data by age
// (docs/operate/retention.md).
//
// It compares the store's clock with this machine's, and with the last trusted time plus the boot
// time that has passed since. A checkpoint in the store carries that time over restarts and to
// other replicas. While the clocks differ, removal pauses.

#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include "engine/backend/engine.h"
#include "engine/base/mutex.h"

namespace engine::inline libhalo {

// Clocks that differ by no more than this agree.
inline constexpr std::chrono::microseconds kClockTolerance = std::chrono::minutes(5);

// These calls block on the store. A missing checkpoint is an empty text.
struct ClockStore {
  // `engine` must outlive the result.
  static ClockStore Of(Engine& engine);

  std::function<absl::StatusOr<Timestamp>(Deadline)> now;
  std::function<absl::StatusOr<std::string>(Deadline)> load_checkpoint;
  std::function<absl::Status(const std::string&, Deadline)> save_checkpoint;
};

// Thread-safe.
class TrustedClock {
 public:
  // `last_write` stands in for a missing checkpoint. Without either, the first reading is trusted.
  explicit TrustedClock(ClockStore store, std::optional<Timestamp> last_write = {},
                        const Clock& local = SystemClock());

  // Returns the earlier of the store's time and this machine's. Fails with kOutOfRange while
  // removal is paused, and otherwise as the store does. Blocks for up to two seconds. Call it about
  // once a minute, which keeps the checkpoint fresh.
  absl::StatusOr<Timestamp> Now();

  // Trusts the store's clock whenever it is within an hour of `time`, which an operator gave.
  void Confirm(std::optional<Timestamp> time);

  // Returns what the last reading found. Never blocks.
  bool is_paused() const { return is_paused_; }

 private:
  struct Reading {
    Timestamp store;
    Timestamp local;
    Duration boot;
  };

  Timestamp Expected(const Reading& reading) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::StatusOr<bool> IsExplained(const Reading& reading, Deadline deadline)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasWaitedEnough(const Reading& reading) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SaveIfDue(const Reading& reading, Deadline deadline) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Pause(const std::string& why, Timestamp store, Timestamp expected);

  const ClockStore store_;
  const std::optional<Timestamp> last_write_;
  const Clock& local_;
  std::atomic<bool> is_paused_ = false;
  Mutex mutex_;
  std::optional<Timestamp> confirmed_ ABSL_GUARDED_BY(mutex_);
  // The last trusted time, and the boot time of that moment.
  std::optional<Timestamp> trusted_ ABSL_GUARDED_BY(mutex_);
  Duration trusted_at_ ABSL_GUARDED_BY(mutex_);
  // How long both clocks have agreed since a jump, up to the boot time `waited_until_`.
  Duration waited_ ABSL_GUARDED_BY(mutex_) = {};
  std::optional<Duration> waited_until_ ABSL_GUARDED_BY(mutex_);
  Duration next_save_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace engine::inline libhalo
