// Compaction never removes a stream's last row, nor the row at its floor. So a StateTable is padded
// with tombstones of an unused key, which take the place of the rows that must go.

#pragma once

#include "engine/store/core.h"
#include "engine/tables/reserved.h"

namespace engine::inline libhalo {

// Returns a record with the `tx` and `at` of the one before the padding, which its key has. The
// table had no other change between the two. Returns nothing for any other row.
std::optional<Record> RecordBeforePadding(const Record& row);

// Works as Store::Purge. REQUIRES: the store has this StateTable.
absl::Status Purge(StoreCore& core, const Stream& table, Duration timeout);

// Whether a removed key of the table is still stored. It reads the rows from the floor on, and
// blocks. Each step has the timeout.
absl::StatusOr<bool> HasRemovalToPurge(StoreCore& core, const Stream& table, Duration timeout);

// Pads the tables where compaction has left something that is past its retention, or would leave
// it, and raises their floors. `now` is the trusted time. Blocks, and fails as the journal does.
absl::Status FinishCompaction(StoreCore& core, Timestamp now, const Retentions& retentions);

}  // namespace engine::inline libhalo
