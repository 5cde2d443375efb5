// Reads rows of one stream from the journal, in their order, and checks their checksums.
//
// Thread-safe; blocks on the store.

#pragma once

#include <functional>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"

namespace projections {

// Returns whether to go on. An error ends the reading with it.
using RowTaker = std::function<absl::StatusOr<bool>(const engine::Record& row)>;

// Fails with kOutOfRange if compaction has removed the row.
absl::StatusOr<engine::Record> ReadRowAt(engine::Journal& journal, engine::StreamId stream,
                                         engine::Position position, engine::Deadline deadline);

// Fails with kOutOfRange if compaction has removed a row after `after` up to `last`.
absl::Status ReadRowsAfter(engine::Journal& journal, engine::StreamId stream,
                           engine::Position after, engine::Position last, engine::Deadline deadline,
                           const RowTaker& take);

// Returns the last row up to `last` that `holds` accepts, which must accept all rows before one
// that it accepts. Each query gets a `deadline`. It checks no checksum.
absl::StatusOr<std::optional<engine::Record>> FindLastRow(
    engine::Journal& journal, engine::StreamId stream, engine::Position last,
    const std::function<engine::Deadline()>& deadline,
    const std::function<bool(const engine::Record&)>& holds);

// Leaves out the rows that compaction has removed. Neighbours share a call of the store.
absl::Status ReadRowsAt(engine::Journal& journal, engine::StreamId stream,
                        std::vector<engine::Position> positions, engine::Deadline deadline,
                        const RowTaker& take);

}  // namespace projections
