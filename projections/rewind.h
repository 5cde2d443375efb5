// Makes an earlier state of resources and statuses from a later one, by taking back the records in
// between. It costs as much as those records, and shares all other entries with the later state.
//
// Thread-safe; blocks on the store.

#pragma once

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/state/view.h"

namespace projections {

// Returns the view that a replay of ResourceProjections through `tx` gives.
//
// After any error a replay may still succeed. It fails with kFailedPrecondition if a replay is
// shorter, if `later` is not later, and if the journal does not lead to `later`.
absl::StatusOr<engine::ViewPtr> Rewind(engine::Journal& journal, const engine::View& later,
                                       engine::Tx tx, engine::Deadline deadline);

}  // namespace projections
