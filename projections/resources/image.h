// ResourcesImage: every resource at one position of the stream `resources`, ready to be asked.
//
//   const auto image = view.Get<ResourcesImage>();
//   const ResourceEntry* cluster = (*image)->Find(id);
//   ListPage page = ListPlan(**image, statuses, {.kind = "Cluster"}, {.page = 3}).Run();
//
// How it is kept: projections/resources/README.md.

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/state/view.h"
#include "projections/keyed/image.h"
#include "projections/resources/order.h"
#include "projections/resources/stream.h"
#include "projections/resources/tenant_scope.h"
#include "schemas/streams.h"

namespace projections {

namespace search {
struct Node;
}  // namespace search

// Which resources a list is over. Empty members do not restrict it.
struct ListScope {
  std::string_view kind = {};
  // Children of that resource only. REQUIRES: then `kind` is given too.
  std::string_view owner_id = {};
  // Only what refers to that resource by a reference of that type. Both or neither.
  // REQUIRES: then `kind` is given too.
  std::string_view ref_target_id = {};
  std::string_view ref_type = {};
  // Only what it sees is in the list, and counted.
  TenantScope tenant = TenantScope::All();
};

struct ListOptions {
  std::size_t page = 1;   // From 1 on.
  std::size_t size = 20;  // Items a page.
  Order order = DefaultOrder();
  // Only what it looks for. Null: everything.
  std::shared_ptr<const search::Node> search = nullptr;
  // The page begins behind that place, wherever it is now; `page` is not looked at then.
  // REQUIRES: it is one of `order`.
  std::optional<ListPlace> after = std::nullopt;
};

struct ListPage {
  std::vector<const ResourceEntry*> items;
  std::size_t total = 0;  // Of the whole list.
  bool has_more = false;  // There is something behind the page.
  // The search is ambiguous for this resource (projections/search/evaluate.h). If it is set, the
  // page must not be shown.
  const ResourceEntry* ambiguous = nullptr;
};

// Immutable, so thread-safe; never blocks. Entries live as long as the image.
class ResourcesImage final : public KeyedImage<ResourceStream> {
 public:
  static constexpr engine::StreamId kStream = schemas::kResourcesStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  std::unique_ptr<engine::Projection> Fork() const override;

  // Active and finalizing ones together.
  std::size_t size() const { return tree<ById>().size(); }

  // How many of them are no tenant's, so that only the system sees them where tenants are told
  // apart.
  std::size_t without_tenancy() const { return counted(); }

  // Null when there is no such resource (any more).
  const ResourceEntry* Find(std::string_view id) const { return Lookup<ResourceTable>(id); }

  // The active resource that has the name, or null.
  const ResourceEntry* FindNamed(const NameProbe& name) const;

  // What ListPlan makes of it (projections/resources/lists.h) where there are no conditions.
  ListPage List(const ListScope& scope, const ListOptions& options) const;
  std::size_t Count(const ListScope& scope) const;

  // All children of an owner, active and finalizing, by kind, newest first.
  std::vector<const ResourceEntry*> Children(std::string_view owner_id) const;
  bool HasChildren(std::string_view owner_id) const;

  // What refers to a resource, whatever its kind and the types of its references, each once for
  // each of them.
  std::vector<const ResourceEntry*> Sources(std::string_view target_id) const;

  // Returns the resources whose deletion is scheduled, newest first.
  const auto& scheduled() const { return tree<BySchedule>(); }

  // The paths of the members that its specs have.
  const search::SpecPaths& spec_paths() const { return shared().spec_paths; }

  // Every resource, newest first: `for (const ResourceEntry* entry : image)`.
  class Iterator {
   public:
    explicit Iterator(engine::TreeSnapshot<AgeKey, ByAge>::Iterator at) : at_(at) {}
    const ResourceEntry* operator*() const { return at_->entry; }
    Iterator& operator++() {
      ++at_;
      return *this;
    }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    engine::TreeSnapshot<AgeKey, ByAge>::Iterator at_;
  };
  Iterator begin() const { return Iterator(tree<ByAge>().begin()); }
  Iterator end() const { return Iterator(tree<ByAge>().end()); }
};

}  // namespace projections
