#include "engine/tables/layer.h"

#include <algorithm>
#include <tuple>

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

bool Hides(const LayerPart<TableTree>& part, const VisitedRow& lower) {
  return part.hidden.Find(lower.key) != nullptr;
}

bool Hides(const LayerPart<IndexTree>& part, const VisitedRow& lower) {
  return part.hidden.Find(IndexProbe{{lower.index_key}, {lower.key}}) != nullptr;
}

bool ComesFirst(const VisitedRow& one, const VisitedRow& other, bool descending) {
  return (std::tie(one.index_key, one.key) < std::tie(other.index_key, other.key)) != descending;
}

// `walk_below(visit)` walks the same range in the layers below.
absl::Status MergeWithBelow(const auto& part, auto cursor, bool descending, const auto& walk_below,
                            RowSource::Visit visit) {
  const auto* own = cursor.Next();
  bool goes_on = true;
  RETURN_IF_ERROR(walk_below([&](const VisitedRow& lower) {
    for (; goes_on && own != nullptr && ComesFirst(VisitOf(*own), lower, descending);
         own = cursor.Next()) {
      goes_on = visit(VisitOf(*own));
    }
    goes_on = goes_on && (Hides(part, lower) || visit(lower));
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
  const auto walk_below = [&](const auto& visit_lower) {
    return below == nullptr ? absl::OkStatus() : below->Walk(part, index_key, range, visit_lower);
  };
  if (!part.is_index) {
    const TreeCursor<TableOrder, TableTree::Snapshots, KeyBound> cursor(
        tables[part.slot].own, {range.prefix, true}, range,
        [](std::string_view key, std::string_view /*row*/) { return KeyBound{key}; });
    return MergeWithBelow(tables[part.slot], cursor, range.descending, walk_below, visit);
  }
  const TreeCursor<IndexOrder, IndexTree::Snapshots, IndexProbe> cursor(
      indexes[part.slot].own, ProbeOfPrefix(index_key, range.prefix), range,
      [&](std::string_view key, std::string_view row) {
        return index_key ? IndexProbe{{*index_key}, {key}} : IndexProbe{{key}, {row, row.empty()}};
      });
  return MergeWithBelow(indexes[part.slot], cursor, range.descending, walk_below, visit);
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
