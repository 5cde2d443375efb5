// RestoreWatch keeps a program's verdict on its store up to date (engine/runtime/vouching.h), and
// says which jobs must wait for a confirmation.

#pragma once

#include "engine/runtime/vouching.h"

namespace engine::inline libhalo {

class StoreCore;

// Thread-safe.
class RestoreWatch {
 public:
  // Reads the verdict, and the lost histories in the snapshots' directory. Blocks. `core` must have
  // started its runtime, and must outlive the object.
  explicit RestoreWatch(StoreCore& core);

  // Call it about once a second. Blocks. Whatever fails is tried again by the next call.
  void Look();
  // Works as Store::ConfirmRestore.
  absl::Status Confirm();

  // These three never block. They count a loss of this process before the store has recorded it.
  HistoryHealth Health() const;
  // Returns the time of the last confirmation, or nothing unless the store is whole.
  std::optional<Timestamp> WholeSince() const;
  // Fails with kFailedPrecondition while such a job must wait.
  absl::Status CheckJobMayRun(bool fires_timers) const;

 private:
  void RememberSavedLoss(const SnapshotDirectory& directory);
  Timestamp OwnLossUntil() const;
  absl::Status RecordOwnLoss();
  absl::Status Review() ABSL_EXCLUSIVE_LOCKS_REQUIRED(reviewing_);

  StoreCore& core_;
  Vouching vouching_;
  Mutex reviewing_;
  Deadline next_review_ ABSL_GUARDED_BY(reviewing_) = Deadline::After({});
};

}  // namespace engine::inline libhalo
