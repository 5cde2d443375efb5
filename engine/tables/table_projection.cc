#include "engine/tables/table_projection.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/tables/disk/disk_store.h"
#include "engine/tables/reserved.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// These are without the keys. An entry takes less in its layer, and more in the batch of its flush.
constexpr std::size_t kBytesOfHiddenRow = 200;
constexpr std::size_t kBytesOfIndexEntry = 150;

// A flush writes an index's key twice: in the entry, and with the row.
std::size_t BytesOfEntries(const TableRow* row) {
  std::size_t bytes = 0;
  for (std::size_t i = 0; row != nullptr && i < row->index_keys.size(); ++i) {
    bytes += kBytesOfIndexEntry + 2 * row->index_keys[i].key.size() + row->key.size();
  }
  return bytes;
}

}  // namespace

TableProjection::TableProjection(TableImage image, bool counts_clashes)
    : counts_clashes_(counts_clashes),
      image_(std::move(image)),
      tables_(image_.layer.tables.size()),
      derived_stops_(image_.derived_faults.size()) {
  TakeTreesOfImage();
  if (!indexes_.empty()) {
    tables_.front().SetObserver(std::bind_front(&TableProjection::Reindex, this));
  }
}

// A snapshot of one kind of stream must not load into another.
std::uint32_t TableProjection::fold_version() const {
  return 4U * definition().version + (definition().holds_events ? 2 : 0) +
         (definition().spec.keyed ? 1 : 0);
}

absl::Status TableProjection::Apply(const Record& record) {
  if (image_.failure.ok()) {
    image_.failure = Fold(record);
  }
  if (!image_.failure.ok()) {
    return IsDiskFault(image_.failure) ? image_.failure
                                       : RefusalOf(table().stream, record, image_.failure);
  }
  image_.last = record.position;
  return absl::OkStatus();
}

std::shared_ptr<const TableImage> TableProjection::PublishImage() {
  LayerPart<TableTree> rows = tables_.front().Snapshot();  // This can set the failure.
  auto image = std::make_shared<TableImage>(image_);
  image->layer.tables.front() = std::move(rows);
  std::transform(tables_.begin() + 1, tables_.end(), image->layer.tables.begin() + 1,
                 std::mem_fn(&RowsBuilder::Snapshot));
  image->stopped = stopped_.Snapshot();
  std::ranges::transform(indexes_, image->layer.indexes.begin(), &IndexBuilder::Snapshot);
  std::ranges::transform(indexes_, image->index_faults.begin(), &IndexBuilder::SnapshotFaults);
  published_ = image_.last;
  return image;
}

void TableProjection::SettleIndexes() {
  if (!indexes_.empty()) {
    tables_.front().Settle();
  }
}

bool TableProjection::HasFaults() {
  SettleIndexes();
  return !image_.failure.ok() || !std::ranges::all_of(image_.derived_faults, &absl::Status::ok) ||
         std::ranges::any_of(indexes_, &IndexBuilder::has_faults);
}

absl::Status TableProjection::Load(std::string_view part) {
  std::string long_row;
  if (const std::optional<std::string_view> piece = PieceIn(part)) {
    pieces_ += *piece;
    if (!piece->empty()) {
      return absl::OkStatus();
    }
    long_row.swap(pieces_);
    part = long_row;
  }
  if (IsHeading(part)) {
    loaded_headings_.emplace(part);
    loading_ = 1 + (std::ranges::find(table().derived, part, HeadingOf) - table().derived.begin());
    return absl::OkStatus();
  }
  if (loading_ == tables_.size()) {
    return absl::OkStatus();  // This program does not declare that derived table.
  }
  ASSIGN_OR_RETURN(TableRow row, LoadRow(table().TableIn(loading_), part));
  image_.last = std::max(image_.last, row.position);
  if (loading_ > 0) {
    tables_[loading_].Put(std::make_shared<const TableRow>(std::move(row)));
  } else {
    const TableRow* same_key = tables_.front().Find(row.key);
    Replace(same_key, std::make_shared<const TableRow>(std::move(row)));
  }
  return absl::OkStatus();
}

absl::Status TableProjection::CheckLoaded() const {
  for (const Stream& derived : table().derived) {
    if (!GUARD("library.derived-in-snapshot", loaded_headings_.contains(HeadingOf(derived)))) {
      return absl::FailedPreconditionError(
          absl::StrFormat("the snapshot lacks version %d of the derived table %s",
                          derived.definition().version, derived.name()));
    }
  }
  return absl::OkStatus();
}

void TableProjection::Reset() {
  TableImage empty(image_.table, image_.build);
  empty.rebuilds = image_.rebuilds + 1;
  empty.folder = image_.folder;
  BeginLayer(std::move(empty), nullptr);
  seen_ = SeenKeys();
  pieces_.clear();
  loaded_headings_.clear();
  loading_ = 0;
}

void TableProjection::BeginLayer(TableImage image, std::shared_ptr<const RowSource> below) {
  image_ = std::move(image);
  image_.layer = Layer(image_.layer.tables.size(), image_.layer.indexes.size());
  image_.layer.runs_below = std::make_shared<std::vector<KnownRuns>>(image_.layer.tables.size() +
                                                                     image_.layer.indexes.size());
  SetBelow(std::move(below));
  bytes_beside_rows_ = 0;
  TakeTreesOfImage();
}

void TableProjection::AddRow(std::size_t slot, TableRowPtr row) {
  if (slot == 0) {
    Replace(nullptr, std::move(row));
  } else {
    tables_[slot].Put(std::move(row));
  }
}

absl::Status TableProjection::ApplyToDerived(const Record& record) {
  RETURN_IF_ERROR(Fold(record, /*folds_own=*/false));
  image_.last = record.position;
  return absl::OkStatus();
}

absl::StatusOr<const TableRow*> TableProjection::ApplyToOwn(const Record& record,
                                                            bool follows_record) {
  ASSIGN_OR_RETURN(const TableRow* row, FoldOwn(record, nullptr, follows_record));
  for (std::size_t slot = 1; row != nullptr && slot < tables_.size(); ++slot) {
    StopDerived(slot, record.position, row->fault);
  }
  return row;
}

void TableProjection::TakeTreesOfImage() {
  for (std::size_t slot = 0; slot < tables_.size(); ++slot) {
    tables_[slot].ContinueFrom(std::exchange(image_.layer.tables[slot], {}));
  }
  stopped_.ContinueFrom(std::exchange(image_.stopped, {}));
  indexes_.clear();
  for (std::size_t slot = 0; slot < table().indexes.size(); ++slot) {
    indexes_.emplace_back(slot, std::exchange(image_.layer.indexes[slot], {}),
                          std::exchange(image_.index_faults[slot], {}),
                          counts_clashes_ && table().indexes[slot].definition().is_unique);
  }
  published_ = image_.last;
}

absl::Status TableProjection::CheckKind(const Record& record) const {
  const bool wants_events = definition().holds_events;
  const int other_kind = wants_events ? kStateRecord | kTombstone : kEventRecord;
  if (!GUARD("library.kind", (record.flags & other_kind) == 0)) {
    return absl::DataLossError(wants_events ? "the stream holds states; declare a StateTable"
                                            : "the stream holds events, so it is no StateTable");
  }
  if (record.key.empty() == definition().spec.keyed) {
    return absl::DataLossError(record.key.empty() ? "the stream has no keys; declare an EventLog"
                                                  : "the stream has keys, so it is no EventLog");
  }
  if (wants_events && definition().spec.keyed &&
      !GUARD("library.all-events", record.position == Next(image_.last))) {
    return absl::DataLossError("compaction has removed earlier events");
  }
  return absl::OkStatus();
}

absl::Status TableProjection::Fold(const Record& record, bool folds_own) {
  RETURN_IF_ERROR(CheckKind(record));
  if (IsPadding(record) && record.key.starts_with(kPurgeKey)) {
    image_.purged = record.tx;
    image_.purged_at = record.at;
  }
  absl::Status fault;
  if (definition().spec.keyed && folds_own) {
    ASSIGN_OR_RETURN(const TableRow* row, FoldOwn(record, observer_));
    fault = row == nullptr ? absl::OkStatus() : row->fault;
  }
  for (std::size_t slot = 1; slot < tables_.size(); ++slot) {
    StopDerived(slot, record.position, fault);
    const absl::Status& own_fault = image_.derived_faults[slot - 1];
    if (const absl::Status folded = own_fault.ok() ? FoldDerived(slot, record) : absl::OkStatus();
        !folded.ok()) {
      if (IsOutOfMemory(folded) || GUARD_AGAINST("disk.stops-no-derived", IsDiskFault(folded))) {
        return folded;
      }
      StopDerived(slot, record.position, RefusalOf(table().stream, record, folded));
    }
  }
  return absl::OkStatus();
}

// The earliest fault counts, also if ApplyToOwn meets it last. At one record, that of the key does.
void TableProjection::StopDerived(std::size_t slot, Position position, const absl::Status& why) {
  absl::Status& fault = image_.derived_faults[slot - 1];
  if (GUARD_AGAINST("library.derived-stops", !why.ok()) &&
      (fault.ok() || position <= derived_stops_[slot - 1])) {
    fault = why;
    derived_stops_[slot - 1] = position;
  }
}

absl::StatusOr<const TableRow*> TableProjection::FoldOwn(const Record& record,
                                                         const RowObserver& observer,
                                                         bool is_unshared) {
  const TableRow* const own = tables_.front().Find(record.key);
  ASSIGN_OR_RETURN(const TableRowPtr before, RowBefore(0, own, record.key));
  ASSIGN_OR_RETURN(TableRowPtr after,
                   RowAfter(before.get(), record, is_unshared || IsUnshared(before.get())));
  const TableRow* const row = after.get();
  if (observer && row != nullptr) {
    observer(table().stream, *row, record, own == nullptr);
  }
  Replace(before.get(), std::move(after));
  return row;
}

absl::Status TableProjection::FoldDerived(std::size_t slot, const Record& event) {
  const Stream& derived = table().TableIn(slot);
  ASSIGN_OR_RETURN(const std::vector<std::string> keys, DerivedKeysOf(derived, event));
  for (const std::string& key : keys) {
    const TableRow* const own = tables_[slot].Find(key);
    ASSIGN_OR_RETURN(const TableRowPtr before, RowBefore(slot, own, key));
    ASSIGN_OR_RETURN(TableRowPtr row,
                     EvolveDerivedRow(derived, key, before.get(), event, IsUnshared(before.get())));
    if (row == nullptr) {
      tables_[slot].Erase(key);
      continue;
    }
    if (observer_) {
      observer_(derived, *row, event, own == nullptr);
    }
    tables_[slot].Put(std::move(row));
  }
  return absl::OkStatus();
}

absl::StatusOr<TableRowPtr> TableProjection::RowBefore(std::size_t slot, const TableRow* own,
                                                       std::string_view key) {
  if (own != nullptr || image_.layer.below == nullptr || seen_.NoteIsNew({false, slot}, key) ||
      GUARD_AGAINST("disk.stays-removed", tables_[slot].FindHidden(key) != nullptr)) {
    return Borrow(own);
  }
  ASSIGN_OR_RETURN(TableRowPtr lower, image_.layer.below->Find(slot, key));
  if (lower != nullptr) {
    tables_[slot].Hide(*lower);
    bytes_beside_rows_ += kBytesOfHiddenRow + key.size() + BytesOfEntries(lower.get());
  }
  return lower;
}

bool TableProjection::IsUnshared(const TableRow* row) const {
  return row != nullptr && GUARD("library.shared-state", row->position > published_);
}

// A stopped row still takes each record's place, so the digest equals that of other releases.
absl::StatusOr<TableRowPtr> TableProjection::RowAfter(const TableRow* before, const Record& record,
                                                      bool is_unshared) const {
  absl::Status fault =
      before != nullptr && definition().holds_events ? before->fault : absl::OkStatus();
  if (GUARD("library.stays-stopped", fault.ok())) {
    absl::StatusOr<TableRowPtr> row = EvolveRow(table(), before, record, is_unshared);
    if (row.ok() || !table().stops_only_bad_keys || IsOutOfMemory(row.status())) {
      return row;
    }
    fault = RefusalOf(table().stream, record, row.status());
  }
  TableRow stopped{record.key, record.position, record.digest, 1, nullptr, std::move(fault)};
  stopped.records += before == nullptr ? 0 : before->records;
  return std::make_shared<const TableRow>(std::move(stopped));
}

// The builder may be what keeps `before` alive, so it changes last.
void TableProjection::Replace(const TableRow* before, TableRowPtr after) {
  if (before != nullptr) {
    image_.digest -= Raw(before->digest);
    if (!before->fault.ok()) {
      stopped_.Erase(before->key);
    }
  }
  if (after != nullptr) {
    image_.digest += Raw(after->digest);
    if (!after->fault.ok()) {
      stopped_.Insert(after);
    }
    tables_.front().Put(std::move(after));
  } else if (before != nullptr) {
    tables_.front().Erase(before->key);
  }
}

void TableProjection::Reindex(const TableRow* before, const TableRow* after) {
  if (after != nullptr && after->fault.ok() && image_.failure.ok()) {
    image_.failure = SetIndexKeys(table(), *after);
  }
  bytes_beside_rows_ += BytesOfEntries(after);
  bytes_beside_rows_ -= std::min(bytes_beside_rows_, BytesOfEntries(before));
  const TableRow* lower = before == nullptr ? tables_.front().FindHidden(after->key) : nullptr;
  for (IndexBuilder& index : indexes_) {
    image_.failure.Update(index.Replace({before, lower, after}, image_.layer.below.get(), &seen_));
  }
}

std::unique_ptr<Projection> TableImage::Fork() const {
  return std::make_unique<TableProjection>(*this, /*counts_clashes=*/false);
}

}  // namespace engine::inline libhalo
