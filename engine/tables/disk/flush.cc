#include "engine/tables/disk/flush.h"

#include <algorithm>

#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// Adds the changes of one table or index to a batch, in the order of their keys.
class PartBatch {
 public:
  explicit PartBatch(DiskBatch& batch) : batch_(batch) {}

  // `is_counted` says that the change adds or removes its key.
  void Add(DiskChange change, bool is_counted) {
    const DiskChange& added = batch_.emplace_back(std::move(change));
    if (is_counted) {
      counted_.push_back({added.key, added.kind == DiskChange::Kind::kPut});
    }
  }

  // Adds the changes of the fences. Returns the part after all changes.
  absl::StatusOr<TableBase::Part> Finish(const TableBase& base, const TableBase::Part& before) {
    ASSIGN_OR_RETURN(Fences fences, before.fences.After(*base.disk, counted_,
                                                        base.table->disk->fence_gap, batch_));
    return TableBase::Part{before.keys, std::move(fences)};
  }

 private:
  DiskBatch& batch_;
  std::vector<KeyChange> counted_;  // They point into the batch.
};

// A hidden row without a successor has been removed.
absl::Status AddRowsToBatch(const Stream& table, const LayerPart<TableTree>& rows,
                            const PartKeys& keys, PartBatch& batch) {
  auto hidden = rows.hidden.begin();
  const auto remove_before = [&](const TableRow* next) {
    for (; hidden != rows.hidden.end() && (next == nullptr || (*hidden)->key < next->key);
         ++hidden) {
      batch.Add({DiskChange::Kind::kRemove, keys.KeyOf("", (*hidden)->key)}, true);
    }
  };
  for (const TableRowPtr& row : rows.own) {
    remove_before(row.get());
    absl::StatusOr<std::string> value = EncodeDiskRow(table, *row);
    if (!value.ok()) {
      return IsOutOfMemory(value.status()) ? value.status()
                                           : UnsavedStateError(table, *row, value.status());
    }
    const bool is_new = hidden == rows.hidden.end() || (*hidden)->key != row->key;
    std::advance(hidden, is_new ? 0 : 1);
    batch.Add({DiskChange::Kind::kPut, keys.KeyOf("", row->key), *std::move(value)}, is_new);
  }
  remove_before(nullptr);
  return absl::OkStatus();
}

// An entry that stays is not put again, which lets the store drop it with its one removal.
void AddEntriesToBatch(const LayerPart<IndexTree>& entries, const PartKeys& keys,
                       PartBatch& batch) {
  auto own = entries.own.begin();
  auto hidden = entries.hidden.begin();
  while (own != entries.own.end() || hidden != entries.hidden.end()) {
    if (hidden == entries.hidden.end() ||
        (own != entries.own.end() && IndexOrder()(*own, *hidden))) {
      batch.Add({DiskChange::Kind::kPut, keys.KeyOf(*own->key, own->row->key)}, true);
      ++own;
    } else if (own == entries.own.end() || IndexOrder()(*hidden, *own)) {
      batch.Add({DiskChange::Kind::kRemoveOnce, keys.KeyOf(*hidden->key, hidden->row->key)}, true);
      ++hidden;
    } else {
      ++own;
      ++hidden;
    }
  }
}

}  // namespace

absl::StatusOr<std::shared_ptr<const TableBase>> FlushLayer(const TableImage& frozen,
                                                            const SavedPlace& place,
                                                            const TableBase& base,
                                                            DiskStore& store) {
  auto next = std::make_shared<TableBase>();
  DiskBatch batch = {{DiskChange::Kind::kPut, std::string(kSavedPlaceKey), EncodePlace(place)}};
  for (std::size_t slot = 0; slot < base.tables.size(); ++slot) {
    PartBatch rows(batch);
    // A row of a stopped derived table may have lost its state, and nobody reads it.
    if (slot == 0 || frozen.derived_faults[slot - 1].ok()) {
      RETURN_IF_ERROR(AddRowsToBatch(base.table->TableIn(slot), frozen.layer.tables[slot],
                                     base.tables[slot].keys, rows));
    }
    ASSIGN_OR_RETURN(TableBase::Part part, rows.Finish(base, base.tables[slot]));
    next->tables.push_back(std::move(part));
  }
  for (std::size_t slot = 0; slot < base.indexes.size(); ++slot) {
    PartBatch entries(batch);
    AddEntriesToBatch(frozen.layer.indexes[slot], base.indexes[slot].keys, entries);
    ASSIGN_OR_RETURN(TableBase::Part part, entries.Finish(base, base.indexes[slot]));
    next->indexes.push_back(std::move(part));
  }
  RETURN_IF_ERROR(store.Write(std::move(batch)));
  next->table = base.table;
  next->disk = store.Snapshot();
  next->status = base.status;
  return next;
}

}  // namespace engine::inline libhalo
