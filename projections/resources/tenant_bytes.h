// How many bytes each tenant stores, and the cap on that
// (docs/operate/sizing.md#cap-a-tenants-bytes).

#pragma once

#include <map>
#include <memory>
#include <ranges>
#include <set>
#include <tuple>

#include "engine/base/persistent_tree.h"
#include "projections/resources/entry.h"
#include "projections/resources/state.h"

namespace engine::inline libhalo {
struct Proposal;
}  // namespace engine::inline libhalo

namespace projections {

class ResourcesImage;

// Counts the spec, the labels and the references, and 1 KiB for the rest. So a resource does not
// grow when it is deleted, or when somebody with a longer name changes it.
std::uint64_t StoredBytes(const schemas::Resource& resource);

// Sums StoredBytes by tenancy, for the table of resources. One thread has it; it never blocks.
class TenancyTotals {
 public:
  using Dimension = Tenancy::value_type;
  // A tenancy has one row for each of its dimensions, so that any of them finds it.
  struct Row {
    std::shared_ptr<const Tenancy> tenancy;
    const Dimension* dimension = nullptr;  // It points into `tenancy`.
    std::uint64_t bytes = 0;
  };
  struct Order {
    bool operator()(const Row& a, const Row& b) const {
      return std::tie(*a.dimension, *a.tenancy) < std::tie(*b.dimension, *b.tenancy);
    }
    bool operator()(const Row& a, const Dimension& b) const { return *a.dimension < b; }
    bool operator()(const Dimension& a, const Row& b) const { return a < *b.dimension; }
  };
  using Snapshots = engine::PersistentTree<Row, Order>::Snapshots;
  using Rows = std::ranges::subrange<Snapshots::Iterator>;

  // Returns the rows of the tenant's rarest dimension. Its own tenancies are among them.
  // REQUIRES: the tenant has a dimension.
  static Rows RowsAround(const Tenancy& tenant, const Snapshots& rows);

  // Either entry may be null.
  void Note(const ResourceEntry* old, const ResourceEntry* added);
  Snapshots Snapshot() { return rows_.Snapshot(); }
  void ContinueFrom(const auto& image) {
    rows_.ContinueFrom(image.template totals<TenancyTotals>());
  }

 private:
  void Add(const ResourceEntry& entry, bool is_removed);

  engine::PersistentTree<Row, Order> rows_;
};

// The cap counts by the required dimensions, because members can make up values for the others.
struct TenantCap {
  Tenancy TenantOf(Tenancy tenancy) const;
  // REQUIRES: the tenant has a dimension.
  std::uint64_t BytesOf(const Tenancy& tenant, const ResourcesImage& image) const;
  std::map<Tenancy, std::uint64_t> BytesOfAll(const ResourcesImage& image) const;
  // REQUIRES: the proposal has records of resources only.
  std::map<Tenancy, std::int64_t> GrowthBy(const engine::Proposal& proposal,
                                           const ResourcesImage& image) const;

  std::set<std::string> required = {};
  std::uint64_t max_bytes = 0;  // With 0 there is no cap.
};

}  // namespace projections
