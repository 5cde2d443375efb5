// Backlog: what a watcher has missed, read from the journal until it meets the live edge.
//
// Blocks on the store: for workers.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "api/dispatch/recent.h"
#include "engine/journal.h"

namespace api {

struct FilterVerdict {
  bool is_sent = false;
  std::string members = {};  // The event gets these too. Each begins with its comma.
};

// The records to which a renewal gives new times. Each is empty if the renewal leaves it as it is.
struct RenewedRecords {
  engine::Payload report = {};
  engine::Payload conditions = {};
};

struct BacklogRow {
  engine::Record record;
  engine::Payload before;  // As RecentRecord::before, where it was asked for.
  // Only filtered watches set these two. They also queue the records that are in memory.
  RecentPtr recent = {};
  std::optional<FilterVerdict> verdict = {};
  RenewedRecords renewed = {};
  // A renewal has two events. `verdict` decides on the report, and this on the conditions.
  FilterVerdict conditions_verdict = {};
};

// The records that follow after these cursors in their streams, oldest first: by transaction, in it
// by stream, in that by position. Nothing is left out in between; where it ends may be in the
// middle of a transaction, since the cursors say where to go on. At most about a megabyte, but one
// record at least; none: there is nothing new.
//
// Fails with kOutOfRange when a stream was compacted past its cursor, with kFailedPrecondition when
// the cursors are of another history, with kDataLoss when rows are damaged, and as the journal's
// calls do.
absl::StatusOr<std::vector<engine::Record>> ReadBacklog(engine::Journal& journal,
                                                        const engine::Cursors& after,
                                                        engine::Deadline deadline);

// The same, with what each tombstone's key held before it: a look-up for each.
absl::StatusOr<std::vector<BacklogRow>> ReadBacklogWithStates(engine::Journal& journal,
                                                              const engine::Cursors& after,
                                                              engine::Deadline deadline);

// Returns where a stream ended before transaction `tx`. Fails with kOutOfRange if compaction has
// passed that point, and as the journal's calls do.
absl::StatusOr<engine::StreamCursor> CursorBefore(engine::Journal& journal, engine::StreamId stream,
                                                  engine::Tx tx, engine::Deadline deadline);

}  // namespace api
