#include "engine/tables/layer.h"

#include <algorithm>
#include <tuple>

#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

// Yields the entries of a tree that equal `all` and lie within a range.
template <class Order, class Snapshot, class Probe>
class TreeCursor {
 public:
  // `probe_of(key, row)` turns a bound of the range into a probe.
  TreeCursor(const Snapshot& tree, Probe all, const Range& range, const auto& probe_of)
      : all_(all), descending_(range.descending) {
    // The rank lies between two entries, and the cursor leaves it in its direction.
    const auto rank_of = [&](const Probe& probe, bool is_included) {
      return is_included == descending_ ? tree.CountThrough(probe) : tree.CountBefore(probe);
    };
    std::size_t rank = rank_of(all, true);
    const auto skip_to = [&](std::size_t bound) {
      rank = descending_ ? std::min(rank, bound) : std::max(rank, bound);
    };
    if (!range.from.empty()) {
      skip_to(rank_of(probe_of(range.from, ""), true));
    }
    if (!range.after.empty()) {
      skip_to(rank_of(probe_of(range.after, range.after_row), false));
    }
    at_ = tree.Select(rank);
    left_ = descending_ ? rank : tree.size() - rank;
  }

  // Returns null at the end.
  const typename Snapshot::Iterator::value_type* Next() {
    if (left_ == 0) {
      return nullptr;
    }
    --left_;
    const auto& entry = descending_ ? *--at_ : *at_++;
    return (descending_ ? Order()(entry, all_) : Order()(all_, entry)) ? nullptr : &entry;
  }

 private:
  Probe all_;
  bool descending_;
  typename Snapshot::Iterator at_;
  std::size_t left_ = 0;
};

VisitedRow VisitOf(const TableRowPtr& row) {
  return {"", row->key, row.get()};
}

VisitedRow VisitOf(const IndexEntry& entry) {
  return {*entry.key, entry.row->key, entry.row};
}

KeyBound ProbeIn(const LayerPart<TableTree>& /*part*/, const auto& entry) {
  return {entry.key};
}

IndexProbe ProbeIn(const LayerPart<IndexTree>& /*part*/, const auto& entry) {
  return IndexProbe{{entry.index_key}, {entry.key}};
}

// Walks the entries below a layer that its part does not hide. One thread.
template <class Part>
class LowerWalk {
 public:
  // `runs` may be null.
  LowerWalk(const Part& part, KnownRuns* runs) : part_(part), runs_(runs) {}

  absl::Status Walk(const RowSource& below, TablePart of, OptionalIndexKey index_key,
                    const Range& range, RowSource::Visit visit) {
    const auto visit_unless_hidden = [&](const VisitedRow& lower) {
      if (part_.hidden.Find(ProbeIn(part_, lower)) == nullptr) {
        EndRun();
        return visit(lower);
      }
      // A range cannot begin after an entry without a key.
      return runs_ == nullptr || (of.is_index && lower.index_key.empty()) || PassHidden(lower);
    };
    absl::Status status = below.Walk(of, index_key, range, visit_unless_hidden);
    while (std::exchange(skips_, false)) {
      const EntryName& end = range.descending ? run_->first : run_->last;
      if (index_key && end.index_key != *index_key) {
        break;
      }
      const bool has_two_keys = of.is_index && !index_key;
      Range rest = range;
      rest.after = has_two_keys ? end.index_key : end.key;
      rest.after_row = has_two_keys ? end.key : "";
      status = below.Walk(of, index_key, rest, visit_unless_hidden);
    }
    EndRun();
    return status;
  }

 private:
  std::size_t CountHidden(const EntryRun& run) const {
    return part_.hidden.CountThrough(ProbeIn(part_, run.last)) -
           part_.hidden.CountBefore(ProbeIn(part_, run.first));
  }

  // Adds the entry to the present run. Returns false if a known run goes on from there.
  bool PassHidden(const VisitedRow& lower) {
    const EntryName entry{std::string(lower.index_key), std::string(lower.key)};
    const std::optional<EntryRun> known = runs_->Around(entry);
    skips_ = known && GUARD("disk.skips-only-hidden", CountHidden(*known) == known->count);
    const EntryRun passed = skips_ ? *known : EntryRun{entry, entry};
    run_ = run_ ? EntryRun{std::min(run_->first, passed.first), std::max(run_->last, passed.last)}
                : passed;
    return !skips_;
  }

  void EndRun() {
    if (run_) {
      run_->count = CountHidden(*run_);
      runs_->Add(*run_);
      run_.reset();
    }
  }

  const Part& part_;
  KnownRuns* const runs_;
  std::optional<EntryRun> run_;  // The walk has just passed these, which are all hidden.
  bool skips_ = false;           // It goes on at the far end of `run_`.
};

bool ComesFirst(const VisitedRow& one, const VisitedRow& other, bool descending) {
  return (std::tie(one.index_key, one.key) < std::tie(other.index_key, other.key)) != descending;
}

// `walk_below(visit)` walks what is not hidden of the same range in the layers below.
absl::Status MergeWithBelow(auto cursor, bool descending, const auto& walk_below,
                            RowSource::Visit visit) {
  const auto* own = cursor.Next();
  bool goes_on = true;
  RETURN_IF_ERROR(walk_below([&](const VisitedRow& lower) {
    for (; goes_on && own != nullptr && ComesFirst(VisitOf(*own), lower, descending);
         own = cursor.Next()) {
      goes_on = visit(VisitOf(*own));
    }
    goes_on = goes_on && visit(lower);
    return goes_on;
  }));
  while (goes_on && own != nullptr && visit(VisitOf(*own))) {
    own = cursor.Next();
  }
  return absl::OkStatus();
}

IndexProbe ProbeOfPrefix(OptionalIndexKey index_key, std::string_view prefix) {
  return index_key ? IndexProbe{{*index_key}, {prefix, true}} : IndexProbe{{prefix, true}};
}

// The result wraps around if the part hides more than it adds, and the sum of all layers is right.
std::size_t NetCount(const auto& part, const auto& probe) {
  return part.own.Count(probe) - part.hidden.Count(probe);
}

}  // namespace

absl::StatusOr<TableRowPtr> Layer::Find(std::size_t table, std::string_view key) const {
  const TableRow* own = FindRowIn(tables[table].own, key);
  if (own != nullptr || below == nullptr || tables[table].hidden.Find(key) != nullptr) {
    return Borrow(own);
  }
  return below->Find(table, key);
}

absl::Status Layer::Walk(TablePart part, OptionalIndexKey index_key, const Range& range,
                         Visit visit) const {
  const auto walk_below = [&](Visit visit_lower) {
    if (below == nullptr) {
      return absl::OkStatus();
    }
    const std::size_t number = (part.is_index ? tables.size() : 0) + part.slot;
    KnownRuns* const runs = runs_below == nullptr ? nullptr : &runs_below->at(number);
    const auto walk = [&](const auto& own) {
      return LowerWalk(own, runs).Walk(*below, part, index_key, range, visit_lower);
    };
    return part.is_index ? walk(indexes[part.slot]) : walk(tables[part.slot]);
  };
  if (!part.is_index) {
    const TreeCursor<TableOrder, TableTree::Snapshots, KeyBound> cursor(
        tables[part.slot].own, {range.prefix, true}, range,
        [](std::string_view key, std::string_view /*row*/) { return KeyBound{key}; });
    return MergeWithBelow(cursor, range.descending, walk_below, visit);
  }
  const TreeCursor<IndexOrder, IndexTree::Snapshots, IndexProbe> cursor(
      indexes[part.slot].own, ProbeOfPrefix(index_key, range.prefix), range,
      [&](std::string_view key, std::string_view row) {
        return index_key ? IndexProbe{{*index_key}, {key}} : IndexProbe{{key}, {row, row.empty()}};
      });
  return MergeWithBelow(cursor, range.descending, walk_below, visit);
}

absl::StatusOr<std::size_t> Layer::Count(TablePart part, OptionalIndexKey index_key,
                                         std::string_view prefix) const {
  const std::size_t own = part.is_index
                              ? NetCount(indexes[part.slot], ProbeOfPrefix(index_key, prefix))
                              : NetCount(tables[part.slot], KeyBound{prefix, true});
  if (below == nullptr) {
    return own;
  }
  ASSIGN_OR_RETURN(const std::size_t lower, below->Count(part, index_key, prefix));
  return own + lower;
}

Landmark Layer::LandmarkBefore(std::size_t table, std::size_t rank) const {
  const LayerPart<TableTree>& rows = tables[table];
  if (below == nullptr) {
    return rank < rows.own.size() ? Landmark{(*rows.own.Select(rank))->key, rank} : Landmark();
  }
  // This layer's rows move the landmarks below to later ranks.
  for (std::size_t wanted = rank; wanted > 0;) {
    Landmark lower = below->LandmarkBefore(table, wanted);
    const std::string_view key = lower.key;
    const std::size_t merged =
        lower.rank + rows.own.CountBefore(key) - rows.hidden.CountBefore(key);
    if (merged <= rank) {
      return {std::move(lower.key), merged};
    }
    wanted = lower.rank - std::min(lower.rank, merged - rank);
  }
  return {};
}

}  // namespace engine::inline libhalo
