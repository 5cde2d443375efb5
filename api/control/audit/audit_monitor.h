// AuditMonitor looks after the audit log in the background. It reads verified entries again to
// find later edits, resumes the log once an administrator has repaired it, and seals owed entries.

#pragma once

#include "api/replica/store.h"

namespace api {

// Thread-safe.
class AuditMonitor {
 public:
  explicit AuditMonitor(Store& store);

  // Starts a pass over the stored chain, unless one is under way. Blocks for the first 1,000
  // entries, and at most for a second; the background reads the rest.
  void Recheck();
  // Returns kDataLoss with the seq of the entry at which a pass is stuck.
  absl::Status damage() const;

 private:
  void Tick();
  // Checks the next page. Returns whether the pass can go on.
  bool Step();
  // Fails as Journal::Tails does.
  absl::Status ReplayIfCutFurther();
  void ResumeIfRepaired();
  absl::Status SealDebts();

  Store& store_;
  engine::Digest retried_ = engine::Digest::kEmpty;  // Only the ticker uses it.
  bool has_seen_floor_ = false;                      // Likewise.
  mutable engine::Mutex mutex_;
  std::uint64_t next_ ABSL_GUARDED_BY(mutex_) = 0;  // Zero: no pass is under way.
  absl::Status damage_ ABSL_GUARDED_BY(mutex_);
  Ticker ticker_;
};

}  // namespace api
