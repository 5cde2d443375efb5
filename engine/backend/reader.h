// The reader fetches rows of the journal and checks them, in the same way on every backend. This
// header has its single reads and searches; engine/backend/stream_walk.h reads many rows in order.
//
// All functions are thread-safe and block on the store. Besides the journal's own errors, a read
// has three ways to fail:
//
//   kDataLoss    Damage: a row is corrupt, or is missing at or above the floor. DamagedPositionOf
//                (engine/backend/row_damage.h) returns its position.
//   kOutOfRange  Compaction has removed a row that the caller needs.
//   kAborted     The history has changed, as after a restore: the stream ends before a position
//                that the caller knows, or has another digest there. IsHistoryChanged holds.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// Returns whether to go on. An error ends the reading with it.
using RowTaker = absl::FunctionRef<absl::StatusOr<bool>(const Record& row)>;

// Returns the row at `position`.
absl::StatusOr<Record> ReadRowAt(Journal& journal, StreamId stream, Position position,
                                 Deadline deadline);
// Returns the row at `position`, or the next one that compaction has left.
absl::StatusOr<Record> ReadRowFrom(Journal& journal, StreamId stream, Position position,
                                   Deadline deadline);
// Returns one page of the rows that compaction has left from `from` on. It has at least one row and
// at most `limit`, and all are of one history. REQUIRES: limit > 0.
absl::StatusOr<std::vector<Record>> ReadRowsFrom(Journal& journal, StreamId stream, Position from,
                                                 int limit, Deadline deadline);
// Hands over these rows in ascending order, and leaves out those that compaction has removed.
// Neighbours share a call of the store.
absl::Status ReadRowsAt(Journal& journal, StreamId stream, std::vector<Position> positions,
                        Deadline deadline, RowTaker take);

// Returns whether the stream has the cursor's digest at its position. A changed history is the
// result false here. Fails with kOutOfRange if compaction has left nothing that could tell.
absl::StatusOr<bool> HasCursor(Journal& journal, const StreamCursor& cursor, Deadline deadline);

// Returns the last row in `range` that `accepts` accepts, of those that compaction has left.
// `accepts` must accept all rows before one that it accepts. Damage fails the search only if it is
// next to the result, so that it could have changed it.
absl::StatusOr<std::optional<Record>> FindLastRow(Journal& journal, StreamId stream,
                                                  PositionRange range, Deadline deadline,
                                                  absl::FunctionRef<bool(const Record&)> accepts);

// Returns the row at `newest` and those that `previous` leads to, newest first: at least one, and
// at most `limit`. It also ends before a row that is gone, and a call for that row says why.
absl::StatusOr<std::vector<Record>> ReadKeyRows(Journal& journal, StreamId stream, Position newest,
                                                int limit, Deadline deadline);

// It is Journal::ReadStream, for a caller that must see damaged rows or supplies the pages of a
// StreamWalk. SQLite refuses a page with a damaged row all the same.
absl::StatusOr<std::vector<Record>> ReadUncheckedRows(Journal& journal, StreamId stream,
                                                      Position from, int limit, Deadline deadline);

// Programs have it from engine/subscription.h.
bool IsHistoryChanged(const absl::Status& status);
// Returns kAborted, for which IsHistoryChanged holds.
absl::Status MarkedAsHistoryChanged(const std::string& message);

// Turns a changed history into kUnavailable, for a caller whose position came from a view: its next
// attempt has a newer one.
inline absl::Status UnavailableIfHistoryChanged(const absl::Status& status) {
  return IsHistoryChanged(status) ? absl::UnavailableError(status.message()) : status;
}
template <class T>
absl::StatusOr<T> UnavailableIfHistoryChanged(absl::StatusOr<T> result) {
  if (!result.ok()) {
    return UnavailableIfHistoryChanged(result.status());
  }
  return result;
}

}  // namespace engine::inline libhalo
