// Finds out why the journal has not returned a row. It is the part that the reader's single reads
// and its walks share. Thread-safe; blocks on the store.

#pragma once

#include <span>
#include <vector>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

absl::Status CompactedRowError(StreamId stream, Position position);
absl::Status OtherHistoryError(StreamId stream, Position position);

// A read from `missing` on has returned `rest`, which does not begin there. Returns the floor if
// compaction explains that, and otherwise fails with damage or a changed history.
absl::StatusOr<Floor> ExplainGap(Journal& journal, StreamId stream, Position missing,
                                 std::span<const Record> rest, Deadline deadline);

// Returns unchecked rows. Where a backend refuses a page because of one row, it returns some of the
// rows before that one, so that damage concerns only those who need the row.
absl::StatusOr<std::vector<Record>> ReadUpToDamage(Journal& journal, StreamId stream, Position from,
                                                   int limit, Deadline deadline);

}  // namespace engine::inline libhalo
