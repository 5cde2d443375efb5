// MirrorRepair makes one stream of `halo journal mirror` lose the rows that a restore, compaction
// or a purge has removed from the journal. It lives for one transaction. One thread; blocks, and
// fails as the store and the tables do.

#pragma once

#include "api/cli/store/event_tables.h"
#include "api/cli/store/follow.h"

namespace api::cli {

class MirrorRepair {
 public:
  // The calls keep `mirrored` in step with the rows. All four must outlive this.
  MirrorRepair(FollowedStore& store, EventTables& tables, const engine::StreamSpec& spec,
               MirroredStream& mirrored)
      : store_(store), tables_(tables), spec_(spec), mirrored_(mirrored) {}

  // Goes back to the newest place that the mirror shares with the journal, whose stream has this
  // floor. Call it before rows are added.
  absl::Status RemoveLostRows(const engine::Floor& floor);

  // Call it after rows were added, with a floor that was read after them. Returns false if the
  // mirror needs more rows first.
  //
  // If the mirror has missed a record that replaced one of its rows, only a sweep over all rows
  // finds that row. This makes one if `may_sweep`, and clears that. Otherwise the row stays.
  absl::StatusOr<bool> RemoveCompactedRows(const engine::Floor& floor, bool& may_sweep);

 private:
  absl::StatusOr<engine::Checkpoint> SharedPlace(engine::Floor floor);
  absl::StatusOr<engine::Checkpoint> SearchSharedPlace(engine::Position end);
  absl::StatusOr<bool> Sweep(engine::Position floor);
  absl::Status GoBackTo(engine::Checkpoint place);

  FollowedStore& store_;
  EventTables& tables_;
  const engine::StreamSpec& spec_;
  MirroredStream& mirrored_;
};

}  // namespace api::cli
