// CloneTurns: gives a replica's clone to one call or retry at a time. People come before retries.

#pragma once

#include <deque>
#include <string>

#include <absl/status/status.h>

#include "engine/base/deadline.h"
#include "engine/base/mutex.h"

namespace api {

// Thread-safe.
class CloneTurns {
 public:
  static constexpr int kPlaces = 1 + 16;

  // Blocks until the earlier calls have left. Fails at once with kResourceExhausted if all places
  // are taken, or with kAlreadyExists if a call has the same subject and this one `is_only`.
  absl::Status Enter(const std::string& subject, bool is_only);
  void Leave();

  // Returns false if a call has the clone or waits for it. Only one thread may retry.
  bool EnterRetry(const std::string& subject);
  // Says whether a call has waited 2 seconds for the retry.
  bool MustRetryYield();
  void LeaveRetry();
  // Blocks while this subject is being retried.
  void AwaitRetryOf(const std::string& subject);

 private:
  void Wait() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  engine::Mutex mutex_;
  engine::CondVar left_;
  std::deque<std::string> subjects_ ABSL_GUARDED_BY(mutex_);
  std::string retried_ ABSL_GUARDED_BY(mutex_);
  engine::Deadline yield_at_ ABSL_GUARDED_BY(mutex_) = engine::Deadline::Infinite();
};

}  // namespace api
