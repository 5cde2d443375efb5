// Notifier wakes the other replicas after a commit: at once when it is idle, then at most once per
// interval, and always once after the last commit.
//
// It sends from a thread of its own. NOTIFY takes a cluster-wide lock until its commit, so inside
// the journal's transaction it would hold that lock while the log is flushed.

#pragma once

#include <functional>

#include <absl/status/status.h>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace engine::postgres::inline libhalo {

// Thread-safe. Only the destructor blocks.
class Notifier {
 public:
  // `send` sends one notification and may block. After a failure it is called again.
  explicit Notifier(std::function<absl::Status()> send,
                    Duration interval = std::chrono::milliseconds(10));
  // Sends a notification that is still due, unless the last attempt failed.
  ~Notifier();
  Notifier(const Notifier&) = delete;
  Notifier& operator=(const Notifier&) = delete;

  // Asks for a notification that is sent after this call.
  void Request();

 private:
  void SendUntilStopped();
  // Returns false when the thread should end.
  bool WaitForTurn(Deadline not_before, bool last_failed);

  const std::function<absl::Status()> send_;
  const Duration interval_;
  Mutex mutex_;
  CondVar requested_;
  CondVar stopped_;  // Separate, so that a commit does not wake the thread during its pause.
  bool is_due_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  Thread thread_;
};

}  // namespace engine::postgres::inline libhalo
