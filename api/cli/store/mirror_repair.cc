#include "api/cli/store/mirror_repair.h"

#include <algorithm>

#include "engine/base/status_macros.h"

namespace api::cli {

absl::Status MirrorRepair::GoBackTo(engine::Checkpoint place) {
  mirrored_.after = place;
  return tables_.RemoveAfter(spec_.name, place.position());
}

absl::StatusOr<engine::Checkpoint> MirrorRepair::SharedPlace(engine::Floor floor) {
  const engine::Checkpoint after = mirrored_.after;
  // Only a person removes the row at the mirror's place, and only a restore lowers a floor.
  ASSIGN_OR_RETURN(const bool has_row, tables_.HasRowAt(spec_.name, after));
  if (!has_row || floor.position < mirrored_.floor.position) {
    return engine::Checkpoint();
  }
  const absl::StatusOr<bool> is_stored = HasCursor(
      store_.journal(), {spec_.id, after.position(), after.digest()}, engine::Deadline::Infinite());
  const bool is_in_gap = absl::IsOutOfRange(is_stored.status());
  RETURN_IF_ERROR(is_in_gap ? absl::OkStatus() : is_stored.status());
  if (is_stored.value_or(false)) {
    return after;
  }
  ASSIGN_OR_RETURN(const auto tails, store_.Tails());
  const engine::StreamTail tail = TailOf(tails, spec_.id);
  if (tail.floor == engine::Floor()) {
    return SearchSharedPlace(std::min(tail.position, after.position()));
  }
  // If compaction has left no row that shows whether the history is the same, the floor will.
  return is_in_gap && tail.floor != mirrored_.floor ? after : engine::Checkpoint();
}

// REQUIRES: the stream has no gaps.
absl::StatusOr<engine::Checkpoint> MirrorRepair::SearchSharedPlace(engine::Position end) {
  absl::Status asked;
  const auto is_mirrored = [&](const engine::Record& row) {
    const absl::StatusOr<bool> has_row =
        tables_.HasRowAt(spec_.name, engine::Checkpoint::After(row));
    asked.Update(has_row.status());
    return has_row.value_or(false);
  };
  ASSIGN_OR_RETURN(const std::optional<engine::Record> shared,
                   FindLastRow(store_.journal(), spec_.id, {engine::Position{1}, end},
                               engine::Deadline::Infinite(), is_mirrored));
  RETURN_IF_ERROR(asked);
  return shared ? engine::Checkpoint::After(*shared) : engine::Checkpoint();
}

absl::Status MirrorRepair::RemoveLostRows(const engine::Floor& floor) {
  if (mirrored_.after == engine::Checkpoint()) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const engine::Checkpoint shared, Explained(spec_, SharedPlace(floor)));
  return shared == mirrored_.after ? absl::OkStatus() : GoBackTo(shared);
}

// Returns false if the mirror lacks a row of the journal. The row at the floor stays even if the
// journal has lost it meanwhile, because it may be the one at the mirror's place.
absl::StatusOr<bool> MirrorRepair::Sweep(engine::Position floor) {
  engine::StreamWalk walk(store_.journal(),
                          {.stream = spec_.id, .last = {floor}, .passes_gap = engine::AnyGap});
  while (true) {
    const engine::Position done = walk.cursor().position;
    ASSIGN_OR_RETURN(const std::vector<engine::Record> page,
                     Explained(spec_, NextPageOf(walk, engine::Deadline::Infinite())));
    if (page.empty()) {
      return true;
    }
    ASSIGN_OR_RETURN(const bool has_all, tables_.KeepOnly(spec_.name, done, page));
    if (!has_all) {
      return false;
    }
  }
}

absl::StatusOr<bool> MirrorRepair::RemoveCompactedRows(const engine::Floor& floor,
                                                       bool& may_sweep) {
  const bool has_reached = floor.position <= mirrored_.after.position();
  if (floor == mirrored_.floor) {
    return has_reached;
  }
  if (floor.position < mirrored_.floor.position) {
    return false;  // The store was restored just now, as the next transaction will see.
  }
  const engine::Floor before = std::exchange(mirrored_.floor, {floor.position, floor.digest});
  if (!has_reached) {
    return false;
  }
  ASSIGN_OR_RETURN(const bool fits, tables_.Compact(spec_.name, before, floor));
  if (fits) {
    mirrored_.floor = floor;
  }
  if (fits || !std::exchange(may_sweep, false)) {
    return true;
  }
  ASSIGN_OR_RETURN(const bool has_all, Sweep(floor.position));
  RETURN_IF_ERROR(has_all ? absl::OkStatus() : GoBackTo({}));
  // A later compaction may have removed rows that the sweep then took too. Their successors follow.
  return false;
}

}  // namespace api::cli
