// RestoreHold withholds the denials of a store for which nobody vouches
// (engine/runtime/vouching.h).

#pragma once

#include <absl/functional/function_ref.h>

#include "api/control/recovery/orders.h"
#include "api/replica/store.h"
#include "engine/runtime/vouching.h"

namespace api::recovery {

// Appends the audit entry of a confirmation. Blocks.
absl::Status AuditConfirmation(Store& store, const engine::AuditDraft& entry);

// Only the recovery's thread uses it. Calls block on the store.
class RestoreHold {
 public:
  // Withholds the denials at once, unless somebody vouches for the store.
  explicit RestoreHold(Store& store);

  bool is_withholding() const { return is_withholding_; }

  // Begins or ends the hold, if the verdict may have changed. `recover` must fail unless the
  // replica has nothing left to recover. Call it again after a failure.
  absl::Status ReviewIfDue(absl::FunctionRef<absl::Status()> recover);

 private:
  absl::Status AuditOrder();
  engine::HistoryState state() const;
  void SetWithholding(bool withholds);

  Store& store_;
  engine::Vouching vouching_;
  bool is_withholding_ = false;
  bool is_unfinished_ = false;  // The last review has failed.
};

}  // namespace api::recovery
