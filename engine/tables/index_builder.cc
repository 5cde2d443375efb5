#include "engine/tables/index_builder.h"

namespace engine::inline libhalo {

IndexBuilder::IndexBuilder(std::size_t slot, const LayerPart<IndexTree>& entries,
                           const IndexFaults& faults, bool counts_clashes)
    : slot_(slot), counts_clashes_(counts_clashes), refused_(faults.refused) {
  entries_.ContinueFrom(entries.own);
  hidden_.ContinueFrom(entries.hidden);
  clashes_.ContinueFrom(faults.clashes);
}

// After an error it still puts every entry in its place, because the old ones point into `before`.
absl::Status IndexBuilder::Replace(const Replacement& rows, const RowSource* below,
                                   SeenKeys* seen) {
  const TableRow* const former = rows.before == nullptr ? rows.lower : rows.before;
  for (const RowIndexKey& old : IndexKeysOf(former, slot_)) {
    const bool is_lost = rows.after == nullptr || !rows.after->Has(old);
    if (rows.before == nullptr) {
      hidden_.Insert({old.key, *former});
    } else if (is_lost) {
      entries_.Erase(IndexEntry(old.key, *former));
    }
    if (is_lost) {
      NoteLoss(old.key);
    }
  }
  absl::Status status;
  for (const RowIndexKey& own : IndexKeysOf(rows.after, slot_)) {
    if (former == nullptr || !former->Has(own)) {
      status.Update(NoteGain(own.key, below, seen));
    }
    entries_.Insert({own.key, *rows.after});
  }
  return status;
}

absl::Status IndexBuilder::NoteGain(const std::string& key, const RowSource* below,
                                    SeenKeys* seen) {
  refused_ += key.empty() ? 1 : 0;
  if (!counts_clashes_ || key.empty() || (seen != nullptr && seen->NoteIsNew({true, slot_}, key))) {
    return absl::OkStatus();
  }
  std::size_t others = 0;
  if (const SharedKey* known = clashes_.size() == 0 ? nullptr : clashes_.Find(SharedKey{key, 0})) {
    others = known->rows;
  } else if (entries_.Find(IndexProbe{{key}}) != nullptr) {
    others = 1;
  } else if (below != nullptr) {
    RETURN_IF_ERROR(below->Walk({true, slot_}, key, {.limit = 2}, [&](const VisitedRow& lower) {
      others = hidden_.Find(IndexProbe{{key}, {lower.key}}) == nullptr ? 1 : 0;
      return others == 0;
    }));
  }
  if (others > 0) {
    clashes_.Insert({key, others + 1});
  }
  return absl::OkStatus();
}

void IndexBuilder::NoteLoss(const std::string& key) {
  refused_ -= key.empty() ? 1 : 0;
  if (clashes_.size() == 0) {
    return;
  }
  if (const std::optional<SharedKey> known = clashes_.Erase(SharedKey{key, 0});
      known && known->rows > 2) {
    clashes_.Insert({key, known->rows - 1});
  }
}

}  // namespace engine::inline libhalo
