// SubjectClaim: lets one replica at a time work on a request or on a change of the policy.
//
// It is a lock of 3 minutes for each subject, and a row that the holder renews as a sign of life.
// Others break a lock when that row has expired, which is 15 seconds after the holder died.
// A process breaks a lock at once if it failed to release that lock itself.

#pragma once

#include <set>

#include "engine/backend/engine.h"
#include "engine/base/mutex.h"

namespace api {

// The locks that this process failed to release, each as its key and its owner. Thread-safe.
struct DeadClaims {
  engine::Mutex mutex;
  std::set<std::pair<std::string, std::string>> locks ABSL_GUARDED_BY(mutex);
};

// One thread; all calls block on the store.
class SubjectClaim {
 public:
  SubjectClaim(engine::Engine& engine, DeadClaims& dead);
  ~SubjectClaim();
  SubjectClaim(const SubjectClaim&) = delete;
  SubjectClaim& operator=(const SubjectClaim&) = delete;

  // Adds a subject to the claim. Returns false if somebody else has it, and still has it when
  // `patience` has passed.
  absl::StatusOr<bool> Take(const std::string& subject, engine::Duration patience = {});
  // Call it often. It fails with kUnavailable 5 seconds before anybody can break the lock.
  absl::Status KeepAlive();

 private:
  absl::StatusOr<bool> TryLock(const std::string& key);
  absl::Status Renew();

  engine::KeyValue& rows_;
  DeadClaims& dead_;
  std::string key_ending_;
  std::string owner_;           // It is also the key of the sign of life.
  std::set<std::string> keys_;  // It may hold these locks.
  engine::Deadline renew_at_ = engine::Deadline::After({});
  engine::Deadline valid_until_ = renew_at_;
};

}  // namespace api
