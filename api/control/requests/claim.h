// SubjectClaim: lets one replica at a time work on a request or a proposal.
//
// It is a lock of 3 minutes, and a second row that the holder renews as a sign of life. Others
// break the lock when that row has expired, which is 15 seconds after the holder died.
// A process breaks a lock at once if it failed to release that lock itself.

#pragma once

#include <set>

#include "engine/base/mutex.h"
#include "engine/engine.h"

namespace api {

// The owners of the claims that this process failed to release. Thread-safe.
struct DeadClaims {
  engine::Mutex mutex;
  std::set<std::string> owners ABSL_GUARDED_BY(mutex);
};

// One thread; all calls block on the store.
class SubjectClaim {
 public:
  SubjectClaim(engine::Engine& engine, DeadClaims& dead, const std::string& subject);
  ~SubjectClaim();
  SubjectClaim(const SubjectClaim&) = delete;
  SubjectClaim& operator=(const SubjectClaim&) = delete;

  // Returns false if somebody else has the subject.
  absl::StatusOr<bool> Take();
  // Call it often. It fails with kUnavailable 5 seconds before anybody can break the lock.
  absl::Status KeepAlive();

 private:
  absl::Status Renew();

  engine::KeyValue& rows_;
  DeadClaims& dead_;
  std::string key_;
  std::string owner_;  // It is also the key of the sign of life.
  bool may_hold_ = false;
  engine::Deadline renew_at_ = engine::Deadline::After({});
  engine::Deadline valid_until_ = renew_at_;
};

}  // namespace api
