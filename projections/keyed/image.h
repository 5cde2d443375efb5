// KeyedImage: a keyed stream at one position. A stream's image derives from it and adds `kStream`,
// `kNeeds` and its queries.

#pragma once

#include "engine/base/status_macros.h"
#include "engine/state/projection.h"
#include "projections/keyed/table.h"

namespace projections {

template <class Spec, class Tables = typename Spec::Tables>
class KeyedImage;

// Immutable, so thread-safe; never blocks.
template <class StreamSpec, class... Tables>
class KeyedImage<StreamSpec, std::tuple<Tables...>> : public engine::ProjectionImage {
 public:
  using Spec = StreamSpec;

  // The sum of the entries' digests, modulo 2^64.
  std::uint64_t StateDigest() const final { return digest_; }

  absl::Status Save(const engine::StatePartSink& sink) const final {
    absl::Status status;
    ((status = status.ok() ? SaveTable<Tables>(sink) : status), ...);
    return status;
  }

  // The entries in one of the tables' orders.
  template <class Order>
  const auto& tree() const {
    return std::get<typename OrderedTree<Order>::Snapshots>(trees_);
  }

  template <class Entry>
  const Slots<Entry>& slots() const {
    return std::get<Slots<Entry>>(trees_);
  }

  template <class Totals>
  const auto& totals() const {
    return std::get<typename Totals::Snapshots>(trees_);
  }

  // Null when the table has no entry of that key.
  template <class Table>
  const typename Table::Entry* Lookup(std::string_view key) const {
    const auto* row = tree<Primary<Table>>().Find(Primary<Table>::ProbeOf(key));
    return row == nullptr ? nullptr : row->entry.get();
  }

 protected:
  const typename Spec::Shared& shared() const { return *shared_; }
  std::size_t counted() const { return counted_; }

 private:
  template <class, class>
  friend class KeyedProjection;
  template <class Table>
  using Primary = std::tuple_element_t<0, typename Table::Orders>;

  template <class Table>
  absl::Status SaveTable(const engine::StatePartSink& sink) const {
    std::string part;
    for (const auto& row : tree<Primary<Table>>()) {
      part.clear();
      Table::Save(*row.entry, part);
      RETURN_IF_ERROR(sink(part));
    }
    return absl::OkStatus();
  }

  static const auto& NothingShared() {
    static const auto nothing = std::make_shared<typename Spec::Shared>();
    return nothing;
  }

  decltype(std::tuple_cat(typename KeyedTable<Tables>::Snapshots()...)) trees_;
  std::shared_ptr<typename Spec::Shared> shared_ = NothingShared();
  std::uint64_t digest_ = 0;
  std::size_t counted_ = 0;
};

}  // namespace projections
