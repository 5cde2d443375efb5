#include "engine/tables/view_reader.h"

#include "engine/base/guard.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// Calls `visit` for the entries that equal `all` and lie within the range, until it returns false.
// `probe_of(key, row)` turns a bound of the range into a probe.
template <class Order>
void WalkRange(const auto& tree, const auto& all, const Range& range, const auto& probe_of,
               const auto& visit) {
  // The rank lies between two entries, and the walk leaves it in its direction.
  const auto rank_of = [&](const auto& probe, bool is_included) {
    return is_included == range.descending ? tree.CountThrough(probe) : tree.CountBefore(probe);
  };
  std::size_t rank = rank_of(all, true);
  const auto skip_to = [&](std::size_t bound) {
    rank = range.descending ? std::min(rank, bound) : std::max(rank, bound);
  };
  if (!range.from.empty()) {
    skip_to(rank_of(probe_of(range.from, ""), true));
  }
  if (!range.after.empty()) {
    skip_to(rank_of(probe_of(range.after, range.after_row), false));
  }
  auto at = tree.Select(rank);
  for (std::size_t left = std::min(range.descending ? rank : tree.size() - rank, range.limit);
       left > 0; --left) {
    const auto& entry = range.descending ? *--at : *at++;
    if ((range.descending ? Order()(entry, all) : Order()(all, entry)) || !visit(entry)) {
      return;
    }
  }
}

IndexProbe ProbeOfPrefix(std::optional<std::string_view> index_key, std::string_view prefix) {
  return index_key ? IndexProbe{{*index_key}, {prefix, true}} : IndexProbe{{prefix, true}};
}

const TableTree::Snapshots& CommittedRows(const View& view, const Place& table) {
  const TableImage& image = TableImage::In(view, table.declared);
  return table.kind == Place::Kind::kDerived ? image.derived[table.slot].rows : image.rows;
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

const Place* ViewReader::Locate(const Stream& declared) const {
  const absl::StatusOr<const Place*> place = declared_.Locate(declared);
  // Only a past state has a stream that is not healthy.
  absl::Status status = place.ok() ? view_.Find(declared.id())->health : place.status();
  if (status.ok() && (*place)->kind != Place::Kind::kStream) {
    const TableImage& image = TableImage::In(view_, declared);
    status = (*place)->kind == Place::Kind::kDerived ? image.derived[(*place)->slot].fault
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

const TableRow* ViewReader::FindRow(const Place& table, std::string_view key) const {
  if (!GUARD("library.tracks-keys", context_ == nullptr)) {
    std::string fact = FactOf(table, {}, key);
    if (const auto changed = changed_.find(fact); changed != changed_.end()) {
      return changed->second.get();
    }
    context_->footprint.Read(std::move(fact));
  }
  const TableRow* row = FindRowIn(CommittedRows(view_, table), key);
  if (row != nullptr && !GUARD("library.stopped-key", row->fault.ok())) {
    error_.Update(row->fault);
  }
  return row;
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

TableTree::Snapshots ViewReader::RowsOf(const Place& table, std::string_view prefix) const {
  TableTree tree;
  tree.ContinueFrom(CommittedRows(view_, table));
  const std::string facts = FactOf(table, {}, prefix);
  for (auto row = changed_.lower_bound(facts);
       row != changed_.end() && row->first.starts_with(facts); ++row) {
    if (row->second == nullptr) {
      tree.Erase(std::string_view(row->first).substr(table.facts.size()));
    } else {
      tree.Insert(row->second);
    }
  }
  return tree.Snapshot();
}

IndexTree::Snapshots ViewReader::EntriesOf(const Place& index) const {
  const TableImage& image = TableImage::In(view_, index.declared);
  if (GUARD("library.index-sees-changes", changed_.empty())) {
    return image.indexes[index.slot].entries;
  }
  IndexBuilder entries(*index.table, index.slot, image.indexes[index.slot]);
  const std::string& facts = declared_.Locate(index.table->stream).value()->facts;
  for (auto row = changed_.lower_bound(facts);
       row != changed_.end() && row->first.starts_with(facts); ++row) {
    entries.Replace(image.Find(std::string_view(row->first).substr(facts.size())),
                    row->second.get());
  }
  return entries.Snapshot().entries;
}

IndexTree::Snapshots ViewReader::CompleteEntriesOf(const Place& index) const {
  IndexTree::Snapshots entries = EntriesOf(index);
  const absl::Status complete = CheckComplete(entries);
  error_.Update(complete);
  return complete.ok() ? std::move(entries) : IndexTree::Snapshots();
}

void ViewReader::VisitStates(const Stream& table, std::string_view prefix,
                             const StateVisitor& visit) const {
  VisitRange(table, {}, {.prefix = std::string(prefix)},
             [&visit](std::string_view /*index_key*/, std::string_view key, const void* state) {
               visit(key, state);
               return true;
             });
}

void ViewReader::VisitRange(const Stream& of, IndexKey index_key, const Range& range,
                            RowVisitor visit) const {
  const Place* place = Locate(of);
  if (place == nullptr) {
    return;
  }
  TrackPrefix(*place, index_key, range.prefix);
  const auto visit_row = [&](std::string_view key, const TableRow& row) {
    error_.Update(row.fault);
    return row.fault.ok() && visit(key, row.key, row.state.get());
  };
  if (place->kind != Place::Kind::kIndex) {
    return WalkRange<TableOrder>(
        RowsOf(*place, range.prefix), KeyBound{range.prefix, true}, range,
        [](std::string_view key, std::string_view /*row*/) { return KeyBound{key}; },
        [&](const TableRowPtr& row) { return visit_row("", *row); });
  }
  const auto probe_of = [&](std::string_view key, std::string_view row) {
    return index_key ? IndexProbe{{*index_key}, {key}} : IndexProbe{{key}, {row, row.empty()}};
  };
  WalkRange<IndexOrder>(CompleteEntriesOf(*place), ProbeOfPrefix(index_key, range.prefix), range,
                        probe_of,
                        [&](const IndexEntry& entry) { return visit_row(*entry.key, *entry.row); });
}

std::size_t ViewReader::CountRange(const Stream& of, IndexKey index_key,
                                   std::string_view prefix) const {
  const Place* place = LocateRows(of);
  if (place == nullptr) {
    return 0;
  }
  TrackPrefix(*place, index_key, prefix);
  if (place->kind == Place::Kind::kIndex) {
    return CompleteEntriesOf(*place).Count(ProbeOfPrefix(index_key, prefix));
  }
  const KeyBound counted{prefix, true};
  if (const TableRowPtr* stopped = TableImage::In(view_, of).stopped.Find(counted)) {
    error_.Update((*stopped)->fault);
  }
  return RowsOf(*place, prefix).Count(counted);
}

}  // namespace engine::inline libhalo
