#include "engine/tables/view_reader.h"

#include "engine/base/guard.h"
#include "engine/tables/release_table.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

void PutChanges(LayerPart<TableTree>& part, const auto& changed_rows) {
  TableTree own;
  TableTree hidden;
  for (const auto& [fact, changed] : changed_rows) {
    if (changed.row != nullptr) {
      own.Insert(changed.row);
    }
    if (changed.committed != nullptr) {
      hidden.Insert(Borrow(changed.committed));
    }
  }
  part = {own.Snapshot(), hidden.Snapshot()};
}

void PutChanges(LayerPart<IndexTree>& part, std::size_t slot, const auto& changed_rows) {
  IndexBuilder entries(slot, {}, {}, /*counts_clashes=*/false);
  for (const auto& [fact, changed] : changed_rows) {
    entries.Replace({.lower = changed.committed, .after = changed.row.get()}, nullptr)
        .IgnoreError();
  }
  part = entries.Snapshot();
}

// Returns the index key in the row's own memory.
std::string_view OwnIndexKey(const TableRow& row, std::size_t slot, std::string_view key) {
  const std::span<const RowIndexKey> keys = IndexKeysOf(&row, slot);
  const auto own = std::ranges::lower_bound(keys, key, {}, &RowIndexKey::key);
  return own == keys.end() ? std::string_view() : own->key;
}

}  // namespace

absl::Status RunRead(const ViewReader& state, const ReadFunction& read) {
  const absl::Status ran = RunUserCode(AllowedCalls::kReads, [&] { return read(state); });
  return state.error().ok() ? ran : state.error();
}

std::string FactOf(const Place& place, std::optional<std::string_view> index_key,
                   std::string_view key) {
  std::string fact = place.facts;
  if (index_key) {
    fact.append(*index_key).push_back('\0');
  }
  return fact.append(key);
}

absl::Status CheckIndexesKnown(const TableImage& image) {
  RETURN_IF_ERROR(image.failure);
  return image.CheckNoneStopped();
}

Timestamp ViewReader::now() const {
  if (!GUARD("placed.time-pins", context_ == nullptr)) {
    context_->footprint.NeedPlace(Pin::kTime);
  }
  return now_ ? *now_ : now_.emplace(clock_());
}

std::uint32_t ViewReader::oldest_release() const {
  return view_.Find(kReleaseStream) == nullptr ? 0 : Get(ReleaseTable(), kReleasesKey).oldest;
}

const Place* ViewReader::Locate(const Stream& declared) const {
  const absl::StatusOr<const Place*> place = declared_.Locate(declared);
  // Only a past state has a stream that is not healthy.
  absl::Status status = place.ok() ? view_.Find(declared.id())->health : place.status();
  if (status.ok() && (*place)->kind != Place::Kind::kStream) {
    const TableImage& image = TableImage::In(view_, declared);
    status = (*place)->kind == Place::Kind::kDerived ? image.derived_faults[(*place)->slot]
                                                     : CheckIndexesKnown(image);
  }
  // No fact says whether another process has repaired the read model meanwhile.
  if (context_ != nullptr && place.ok() && GUARD_AGAINST("placed.fault-pins", !status.ok())) {
    context_->footprint.NeedPlace(Pin::kOther);
  }
  error_.Update(status);
  return status.ok() ? *place : nullptr;
}

const Place* ViewReader::LocateRows(const Stream& declared) const {
  if (!declared.definition().spec.keyed && declared.definition().source == nullptr) {
    error_.Update(
        absl::InvalidArgumentError("stream " + declared.name() + " has no keys; use End"));
    return nullptr;
  }
  return Locate(declared);
}

const TableRow* ViewReader::FindAnyRow(const Place& table, std::string_view key) const {
  if (!GUARD("library.tracks-keys", context_ == nullptr)) {
    std::string fact = FactOf(table, {}, key);
    if (const auto changed = changed_.find(fact); changed != changed_.end()) {
      return changed->second.row.get();
    }
    context_->footprint.Read(std::move(fact));
  }
  return FindCommitted(table, key);
}

const TableRow* ViewReader::FindRow(const Place& table, std::string_view key) const {
  const TableRow* row = FindAnyRow(table, key);
  if (row != nullptr && !GUARD("library.stopped-key", row->fault.ok())) {
    error_.Update(row->fault);
  }
  return row;
}

const TableRow* ViewReader::FindCommitted(const Place& table, std::string_view key) const {
  const Layer& layer = TableImage::In(view_, table.declared).layer;
  const std::size_t slot = TablePart::Of(table).slot;
  const TableRow* own = FindRowIn(layer.tables[slot].own, key);
  if (own != nullptr || layer.below == nullptr) {
    return own;
  }
  return Keep(table, key, [&] { return layer.Find(slot, key); });
}

const TableRow* ViewReader::Keep(const Place& table, std::string_view key,
                                 VisitedRow::Loader load) const {
  std::string fact = FactOf(table, {}, key);
  if (const auto kept = loaded_.find(fact); kept != loaded_.end()) {
    return kept->second.get();
  }
  absl::StatusOr<TableRowPtr> row = load();
  if (!GUARD("disk.failed-read", row.ok())) {
    error_.Update(row.status());
    return nullptr;
  }
  return loaded_.emplace(std::move(fact), std::move(row).value_or(nullptr)).first->second.get();
}

void ViewReader::TrackPrefix(const Place& place, IndexKey index_key,
                             std::string_view prefix) const {
  if (!GUARD("library.tracks-prefixes", context_ == nullptr)) {
    context_->footprint.ReadPrefix(FactOf(place, index_key, prefix));
  }
}

const void* ViewReader::FindState(const Stream& table, std::string_view key) const {
  const Place* place = Locate(table);
  const TableRow* row = place == nullptr ? nullptr : FindRow(*place, key);
  return row == nullptr ? nullptr : row->state.get();
}

const void* ViewReader::FindWithEntry(const Stream& index, const std::string& index_key,
                                      std::string_view key) const {
  const Place& place = *declared_.Locate(index).value();
  error_.Update(TableImage::In(view_, index).failure);
  const TableRow* row = FindAnyRow(RowsPlaceOf(place), key);
  return row != nullptr && row->Has({place.slot, index_key}) ? row->state.get() : nullptr;
}

// A record gets its digest only in the commit. The error moves a reaction to the next transaction.
void ViewReader::RequireCommitted(bool is_committed) const {
  if (!GUARD("library.committed-version", is_committed)) {
    error_.Update(absl::AbortedError("an earlier reaction has not committed yet"));
  }
}

std::uint64_t ViewReader::Version(const Stream& table, std::string_view key) const {
  const Place* place = LocateRows(table);
  if (place == nullptr) {
    return 0;
  }
  if (place->kind == Place::Kind::kIndex) {
    error_.Update(declared_.CheckHasRecords(table));
  }
  RequireCommitted(!changed_.contains(FactOf(*place, {}, key)));
  const TableRow* row = FindRow(*place, key);
  return row == nullptr ? 0 : Raw(row->digest);
}

Checkpoint ViewReader::End(const Stream& stream) const {
  error_.Update(declared_.CheckHasRecords(stream));
  const Place* place = Locate(stream);
  if (place == nullptr) {
    return {};
  }
  RequireCommitted(!counts_.contains(stream.id()));
  TrackPrefix(*place, {}, "");
  const StreamView& end = *view_.Find(stream.id());
  return {end.position, end.digest};
}

const Layer& ViewReader::LayerOf(const Place& place, std::string_view prefix,
                                 std::optional<Layer>& changes) const {
  const Layer& committed = TableImage::In(view_, place.declared).layer;
  if (GUARD("library.index-sees-changes", changed_.empty())) {
    return committed;
  }
  const TablePart part = TablePart::Of(place);
  const std::string facts = part.is_index ? RowsPlaceOf(place).facts : FactOf(place, {}, prefix);
  const auto first = changed_.lower_bound(facts);
  const auto last = std::find_if(
      first, changed_.end(), [&facts](const auto& row) { return !row.first.starts_with(facts); });
  const std::ranges::subrange<decltype(changed_)::const_iterator> rows(first, last);
  changes.emplace(part.is_index ? 0 : part.slot + 1, part.is_index ? part.slot + 1 : 0);
  changes->below = Borrow(&committed);
  if (part.is_index) {
    PutChanges(changes->indexes.back(), part.slot, rows);
  } else {
    PutChanges(changes->tables.back(), rows);
  }
  return *changes;
}

const Place& ViewReader::RowsPlaceOf(const Place& place) const {
  return place.kind == Place::Kind::kIndex ? *declared_.Locate(place.table->stream).value() : place;
}

absl::Status ViewReader::CheckComplete(const Place& place, const Layer& layer) const {
  if (place.kind != Place::Kind::kIndex ||
      GUARD("library.index-complete",
            TableImage::In(view_, place.declared).index_faults[place.slot].refused == 0)) {
    return absl::OkStatus();
  }
  absl::Status refusal;
  RETURN_IF_ERROR(
      VisitRefusedRows(layer, place.slot, [&](const TableRow& /*row*/, const absl::Status& why) {
        refusal = why;
        return false;
      }));
  return refusal;
}

void ViewReader::VisitRange(const Stream& of, IndexKey index_key, const Range& range,
                            RowVisitor visit) const {
  const Place* place = Locate(of);
  if (place == nullptr) {
    return;
  }
  TrackPrefix(*place, index_key, range.prefix);
  std::optional<Layer> changes;
  const Layer& layer = LayerOf(*place, range.prefix, changes);
  if (const absl::Status complete = CheckComplete(*place, layer);
      !complete.ok() || range.limit == 0) {
    return error_.Update(complete);
  }
  std::size_t left = range.limit;
  const auto visit_row = [&](std::string_view key, const TableRow& row) {
    if (!row.fault.ok()) {
      error_.Update(row.fault);
      return false;
    }
    return visit(key, row.key, row.state.get()) && --left > 0;
  };
  const auto visit_any = [&](const VisitedRow& found) {
    if (found.row != nullptr) {
      return visit_row(found.index_key, *found.row);
    }
    if (range.forgets_rows) {
      const absl::StatusOr<TableRowPtr> row = found.Load();
      error_.Update(row.status());
      return row.ok() && visit_row(found.index_key, **row);
    }
    const TableRow* row = Keep(RowsPlaceOf(*place), found.key, *found.load);
    return row != nullptr &&
           visit_row(found.index_key.empty() ? "" : OwnIndexKey(*row, place->slot, found.index_key),
                     *row);
  };
  error_.Update(layer.Walk(TablePart::Of(*place), index_key, range, visit_any));
}

std::size_t ViewReader::CountRange(const Stream& of, IndexKey index_key,
                                   std::string_view prefix) const {
  const Place* place = LocateRows(of);
  if (place == nullptr) {
    return 0;
  }
  TrackPrefix(*place, index_key, prefix);
  std::optional<Layer> changes;
  const Layer& layer = LayerOf(*place, prefix, changes);
  error_.Update(CheckComplete(*place, layer));
  if (const TableRowPtr* stopped = TableImage::In(view_, of).stopped.Find(KeyBound{prefix, true})) {
    error_.Update((*stopped)->fault);
  }
  const absl::StatusOr<std::size_t> count = layer.Count(TablePart::Of(*place), index_key, prefix);
  error_.Update(count.status());
  return count.value_or(0);
}

}  // namespace engine::inline libhalo
