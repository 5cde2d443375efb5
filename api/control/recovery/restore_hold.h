// RestoreHold withholds the denials of a restored store until a replica that remembers the original
// has recovered it, or an admin has confirmed the restore (docs/internals/lost-writes.md).

#pragma once

#include <functional>

#include "api/control/recovery/orders.h"
#include "api/replica/store.h"

namespace api::recovery {

// Appends `entry`, and ends the hold of every replica at its next review. Blocks.
absl::Status ConfirmRestore(Store& store, const std::string& location,
                            const engine::AuditDraft& entry);

// Only the recovery's thread uses it. Calls block on the store.
class RestoreHold {
 public:
  // Withholds the denials at once, unless the store shows that it was not restored.
  explicit RestoreHold(Store& store);

  // Whether Review has work: at the start, in a new incarnation, and while streams are withheld.
  bool IsDue() const;
  bool is_withholding() const { return is_withholding_; }

  // A recovery tells whether the state that it has recovered from was of this store. A state that
  // the replica got while it held the store proves nothing.
  void NoteMemory(bool remembers);

  // Begins or ends the hold. `catch_up` must fail unless the replica has compared its state with
  // the store's history, and has nothing left to recover. Call it again after a failure.
  absl::Status Review(const std::function<absl::Status()>& catch_up);

 private:
  absl::StatusOr<Whereabouts> Look();
  // Returns whether this replica or an admin has answered for the restored store.
  absl::StatusOr<bool> Answer(const std::string& location);
  void SetWithholding(bool withholds);

  Store& store_;
  bool owes_mark_;
  bool is_withholding_ = false;
  // The replica has served the store, or has recovered from a state that is newer than the backup.
  bool remembers_ = false;
  std::optional<std::uint64_t> reviewed_epoch_;
};

}  // namespace api::recovery
