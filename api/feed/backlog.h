// Backlog: what a watcher has missed, read from the journal until it meets the live edge.
//
// Blocks on the store: for workers.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "api/replica/recent.h"
#include "engine/backend/stream_walk.h"
#include "engine/read/page_cache.h"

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

// Backlogs reads the journal for all watches of a server, and keeps the pages so that they share
// each read. `history` must differ once the store's history has changed, as Recent::generation
// does. Thread-safe.
class Backlogs {
 public:
  // The journal must outlive it. It keeps at most `max_bytes`.
  Backlogs(engine::Journal& journal, std::size_t max_bytes);

  // Returns the records that follow these cursors, oldest first: by transaction, then by stream,
  // then by position. It leaves none out, but may end in the middle of a transaction. It returns
  // about a megabyte at most, and nothing only if there is nothing new.
  //
  // Fails as engine/backend/reader.h describes. REQUIRES: the cursors ascend by stream.
  absl::StatusOr<std::vector<engine::Record>> Read(const engine::Cursors& after,
                                                   std::uint64_t history,
                                                   engine::Deadline deadline);
  // Does the same, and looks up what each tombstone's key held before it if `with_states` is set.
  absl::StatusOr<std::vector<BacklogRow>> ReadRows(const engine::Cursors& after, bool with_states,
                                                   std::uint64_t history,
                                                   engine::Deadline deadline);
  // Returns one record. Fails with kOutOfRange if compaction has removed it.
  absl::StatusOr<engine::Record> RecordAt(engine::StreamId stream, engine::Position position,
                                          std::uint64_t history, engine::Deadline deadline);

 private:
  // `page` holds the walk's current rows, and must outlive it.
  engine::StreamWalk WalkPages(engine::WalkOptions options, std::uint64_t history,
                               std::size_t divisor, engine::JournalPagePtr& page);

  engine::Journal& journal_;
  engine::PageCache pages_;
};

// Returns where a stream ended before transaction `tx`. Fails with kOutOfRange if compaction has
// passed that point, and otherwise as the reader does.
absl::StatusOr<engine::StreamCursor> CursorBefore(engine::Journal& journal, engine::StreamId stream,
                                                  engine::Tx tx, engine::Deadline deadline);

}  // namespace api
