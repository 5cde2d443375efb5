#include "engine/write/lineage_writer.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/random.h"

namespace engine::inline libhalo {

bool LineageWriter::IsDue(const Proposal& proposal, const View& view,
                          const LockedState& state) const {
  const StreamView* stream = view.Find(options_.format.stream);
  if (stream == nullptr) {
    return false;
  }
  // Kills must go on even if damage hides the store's id.
  if (absl::IsDataLoss(stream->health) && stream->position == Position::kBeforeFirst) {
    return proposal.handling.detaches;
  }
  return proposal.handling.detaches || !committed_ ||
         GUARD_AGAINST("lineage.new-incarnation", committed_->first != state.news.origin) ||
         GUARD_AGAINST("lineage.after-loss", committed_->second != count_losses_());
}

bool LineageWriter::IsBehind(const View& view, const LockedState& state) const {
  const StreamView& stream = *view.Find(options_.format.stream);
  const auto tail = std::ranges::find(state.tails, stream.stream, &StreamTail::stream);
  return stream.health.ok() && stream.position < tail->position;
}

absl::StatusOr<RecordDraft> LineageWriter::Draft(const Proposal& proposal, const View& view,
                                                 const LockedState& state) {
  const StreamId stream = options_.format.stream;
  const absl::Status& health = view.Find(stream)->health;
  if (!health.ok() && (!absl::IsDataLoss(health) || proposal.handling.detaches)) {
    return health;
  }
  Branch branch = Lineage::In(view, stream).newest();
  branch.id = NewUuidV7(state.now, SystemRandom());
  if (branch.store_id.empty() && options_.inherited_id) {
    branch.store_id = options_.inherited_id();
  }
  if (branch.store_id.empty() || proposal.handling.detaches) {
    const bool is_given = proposal.handling.detaches && !options_.detached_id.empty();
    branch.store_id = is_given ? options_.detached_id : NewUuidV7(state.now, SystemRandom());
    branch.is_detached = proposal.handling.detaches;
  }
  branch.finished_level = kLineageLevel;
  drafted_.emplace(state.news.origin, count_losses_());
  return RecordDraft{.stream = stream, .key = {}, .payload = options_.format.encode(branch)};
}

void LineageWriter::NoteCommit(std::span<const Record> rows) {
  if (rows.front().stream == options_.format.stream) {
    committed_ = drafted_;
  }
}

}  // namespace engine::inline libhalo
