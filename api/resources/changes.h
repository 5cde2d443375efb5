// Changes: what became of one resource, newest first, read back from the journal.
//
// Each record names the one before it of its key, so the store walks back by position, a page at a
// time, and needs no index. Blocks on the store: for workers.

#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/replica/past.h"
#include "engine/backend/journal.h"
#include "engine/state/view.h"

namespace api {

class Store;

struct Changes {
  std::vector<engine::Record> records;  // Newest first.
  // Where the walk goes on; kBeforeFirst: there is no older record, or compaction took it.
  engine::Position next = engine::Position::kBeforeFirst;
  // Of the stream, where compaction took what would come next.
  engine::Position floor = engine::Position::kBeforeFirst;

  // Whether the oldest record is the first of the resource.
  bool complete() const {
    return next == engine::Position::kBeforeFirst && floor == engine::Position::kBeforeFirst;
  }
};

// Up to `limit` records, fewer where they are large, of the resource `id`, the newest of which is
// at `from`.
//
// Fails with kNotFound when there is no record of it at `from` (compaction took it, or it never
// was), with kDataLoss when a record is not what its place says, and as engine::ReadKeyRows does.
absl::StatusOr<Changes> ReadChanges(engine::Journal& journal, std::string_view id,
                                    engine::Position from, int limit, engine::Deadline deadline);

// Reads these rows of the stream `resources`, except those that compaction has removed. Fails with
// kInvalidArgument as soon as the payloads exceed `max_bytes`.
absl::StatusOr<std::map<engine::Position, engine::Payload>> ReadPayloads(
    engine::Journal& journal, std::vector<engine::Position> positions, std::size_t max_bytes,
    engine::Deadline deadline);

// Returns the newest row that compaction has passed, or nothing if it has passed none.
absl::StatusOr<std::optional<engine::Record>> RowAtFloor(engine::Journal& journal,
                                                         engine::Deadline deadline);

// Returns the last transaction up to `point`, or nothing if that lies in the future.
absl::StatusOr<std::optional<engine::Tx>> TransactionAt(Store& store, const PastPoint& point,
                                                        engine::Deadline deadline);

// Returns where the stream `resources` ends in the view. Never blocks.
engine::StreamCursor ResourcesHead(const engine::View& view);

}  // namespace api
