#include "api/cli/store/mirror_repair.h"

#include "api/cli/store/print.h"
#include "engine/base/status_macros.h"

namespace api::cli {

absl::Status MirrorRepair::GoBackTo(engine::Checkpoint place) {
  mirrored_.after = place;
  return tables_.RemoveAfter(spec_.name, place.position());
}

absl::StatusOr<engine::Record> MirrorRepair::FirstInJournalFrom(engine::Position position) {
  ASSIGN_OR_RETURN(const auto rows, store_.journal().ReadStream(spec_.id, position, 1,
                                                                engine::Deadline::Infinite()));
  return rows.empty() ? engine::Record() : rows.front();
}

absl::StatusOr<engine::Checkpoint> MirrorRepair::SharedPlace(engine::Floor floor) {
  const engine::Checkpoint after = mirrored_.after;
  // Only a person removes the row at the mirror's place, and only a restore lowers a floor.
  ASSIGN_OR_RETURN(const bool has_row, tables_.HasRowAt(spec_.name, after));
  if (!has_row || floor.position < mirrored_.floor.position) {
    return engine::Checkpoint();
  }
  ASSIGN_OR_RETURN(const engine::Record found, FirstInJournalFrom(after.position()));
  if (engine::Checkpoint::After(found) == after) {
    return after;
  }
  ASSIGN_OR_RETURN(const auto tails, store_.Tails());
  floor = TailOf(tails, spec_.id).floor;
  if (floor == engine::Floor()) {
    return SearchSharedPlace();
  }
  // Compaction may have removed that row. The next one shows whether the history is the same, and
  // without that one the floor will.
  const bool is_in_gap = after.position() < found.position && found.position <= floor.position &&
                         (found.position != Next(after.position()) ||
                          found.digest == ChainDigest(after.digest(), found));
  return is_in_gap && floor != mirrored_.floor ? after : engine::Checkpoint();
}

// REQUIRES: the stream has no gaps.
absl::StatusOr<engine::Checkpoint> MirrorRepair::SearchSharedPlace() {
  engine::Checkpoint shared;
  for (std::uint64_t lost = Raw(mirrored_.after.position()); Raw(shared.position()) + 1 < lost;) {
    const engine::Position middle{(Raw(shared.position()) + lost) / 2};
    ASSIGN_OR_RETURN(const engine::Record row, FirstInJournalFrom(middle));
    const engine::Checkpoint place = engine::Checkpoint::After(row);
    ASSIGN_OR_RETURN(const bool is_shared,
                     place.position() == middle ? tables_.HasRowAt(spec_.name, place) : false);
    shared = is_shared ? place : shared;
    lost = is_shared ? lost : Raw(middle);
  }
  return shared;
}

absl::Status MirrorRepair::RemoveLostRows(const engine::Floor& floor) {
  if (mirrored_.after == engine::Checkpoint()) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const engine::Checkpoint shared, SharedPlace(floor));
  return shared == mirrored_.after ? absl::OkStatus() : GoBackTo(shared);
}

// Returns false if the mirror lacks a row of the journal. The row at the floor stays even if the
// journal has lost it meanwhile, because it may be the one at the mirror's place.
absl::StatusOr<bool> MirrorRepair::Sweep(engine::Position floor) {
  for (engine::Position done = {};;) {
    ASSIGN_OR_RETURN(std::vector<engine::Record> page,
                     store_.journal().ReadStream(spec_.id, Next(done), kRowsAtOnce,
                                                 engine::Deadline::Infinite()));
    std::erase_if(page, [floor](const engine::Record& row) { return row.position > floor; });
    if (page.empty()) {
      return true;
    }
    for (const engine::Record& row : page) {
      RETURN_IF_ERROR(CheckRow(row, spec_.name));
    }
    ASSIGN_OR_RETURN(const bool has_all, tables_.KeepOnly(spec_.name, done, page));
    if (!has_all) {
      return false;
    }
    done = page.back().position;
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
