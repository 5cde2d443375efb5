// Finds the transaction at which the journal stood at a caller's time.
//
// Rows carry order time, which never falls. After the store's clock was set back, order time stands
// still in the future. Audit entries and reports carry clock times, and those place such rows.
//
// Thread-safe; blocks on the store.

#pragma once

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "projections/audit_index.h"

namespace projections {

// Returns the last transaction that is not later than `time`. `audit` may be null or lag behind;
// it is needed for rows whose order time was ahead but has since been passed by the clock.
//
// Fails with kOutOfRange if a stream is compacted meanwhile, and as the journal's calls do.
absl::StatusOr<engine::Tx> LastTxAt(engine::Journal& journal, const AuditIndex* audit,
                                    engine::Timestamp time, engine::Deadline deadline);

}  // namespace projections
