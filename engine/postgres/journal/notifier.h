// Notifier wakes the other replicas after a commit: at once when the store is quiet, then at most
// once per interval, and always once after the last commit.
//
// A notification names the newest transaction that its sender knows. So while others commit, a
// commit waits for one interval, and needs no notification if one of theirs has covered it by then.
//
// It sends from a thread of its own. NOTIFY takes a cluster-wide lock until its commit, so inside
// the journal's transaction it would hold that lock while the log is flushed.

#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string_view>

#include <absl/status/status.h>

#include "engine/backend/wake_up.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace engine::postgres::inline libhalo {

// A notification's payload is `ORIGIN TX`. Any other, such as an empty one, names nothing.
WakeUp ParseWakeUp(std::string_view payload);

// Thread-safe. Only the destructor blocks.
class Notifier {
 public:
  // It sends one notification and may block. After a failure it is called again.
  using Send = std::function<absl::Status(const WakeUp&)>;

  explicit Notifier(Send send, Duration interval = std::chrono::milliseconds(10));
  // Sends a notification that is still due, unless the last attempt failed.
  ~Notifier();
  Notifier(const Notifier&) = delete;
  Notifier& operator=(const Notifier&) = delete;

  // Asks for a notification of this process's own commit. One that names nothing is always sent.
  // `gap` is the time since the commit before it, if that is known to be another process's.
  void Request(const WakeUp& commit, Duration gap = Duration::max());
  // Notes a notification that has arrived. Returns false if it names nothing newer than this
  // process has just committed.
  bool Hear(const WakeUp& heard);

 private:
  struct Due {
    WakeUp commit;
    Deadline at;
  };

  void SendUntilStopped();
  // Returns what to send, or nothing when the thread should end.
  std::optional<WakeUp> WaitForTurn(Deadline not_before, bool last_failed);

  const Send send_;
  const Duration interval_;
  Mutex mutex_;
  CondVar requested_;
  CondVar stopped_;  // Separate, so that a commit does not wake the thread during its pause.
  std::deque<Due> due_ ABSL_GUARDED_BY(mutex_);
  // Both count only briefly, so the numbers of a lost history soon suppress nothing.
  WakeUp own_last_ ABSL_GUARDED_BY(mutex_);
  Deadline own_until_ ABSL_GUARDED_BY(mutex_) = Deadline::After({});
  WakeUp heard_ ABSL_GUARDED_BY(mutex_);
  Deadline heard_until_ ABSL_GUARDED_BY(mutex_) = Deadline::After({});
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  Thread thread_;
};

}  // namespace engine::postgres::inline libhalo
