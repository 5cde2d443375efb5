// A FollowedStream is one stream's projection and how far it has been folded. It checks each row,
// whether a StreamLoader reads the history or a Follower takes news.

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/backend/floor_proof.h"
#include "engine/state/projection.h"
#include "engine/state/view.h"

namespace engine::inline libhalo {

// One thread at a time has it. It never blocks.
struct FollowedStream {
  // Returns an empty stream for each projection, in the order of their ids.
  static std::vector<FollowedStream> Of(std::vector<std::unique_ptr<Projection>> projections);

  // Returns whether its rows are folded.
  bool IsRead() const { return health.ok() || rebuilding == Rebuilding::kRefolded; }
  // Folds the row and returns true if it is new. A row that fails a check stops the stream.
  // `floor`, if not null, proves the rows that compaction or a checkpoint has left.
  bool Fold(const Record& record, FloorProof* floor = nullptr);
  // With kUnavailable, the projection has failed and not the row, and a rebuild may help.
  void Stop(const absl::Status& why);
  // Goes back to the state before the first row.
  void Clear();

  std::unique_ptr<Projection> projection;  // It is null while a loader has the projection.
  std::string name;
  std::uint32_t fold_version = 0;
  StreamCursor cursor;
  Tx tx = Tx::kBeforeFirst;
  Timestamp at;
  absl::Status health;
  Rebuilding rebuilding = Rebuilding::kNo;
  std::shared_ptr<const ProjectionImage> image;
  bool changed = true;    // The image is older than the projection.
  bool logs_stop = true;  // It is false if a whole replay would follow, and report the damage.
  bool needs_all_rows = false;  // The next replay takes no checkpoint, and does not resume.
  bool has_skipped_rows = false;
  bool is_partial = false;
  std::unique_ptr<Projection> backfill;                // It will replace a partial projection.
  std::optional<std::vector<Record>> during_backfill;  // These rows were folded meanwhile.
};

// Returns null if no element is that stream.
FollowedStream* FindFollowed(std::vector<FollowedStream>& streams, StreamId stream);

}  // namespace engine::inline libhalo
