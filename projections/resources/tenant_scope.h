// TenantScope: whose resources a caller may know of.
//
//   TenantScope::Of({{"org", "acme"}}).Sees(entry)   // the entry's tenancy has org=acme
//
// A resource carries the dimensions of who created it, and never loses one. A caller sees what
// contains all of the caller's own: {org: acme} sees {org: acme} and {org: acme, project: p}, and
// {org: acme, project: p} does not see {org: acme}. So whoever sees a child sees its owner: only
// who saw the owner could create the child.
//
// A scope can have several parts, one for each grant of the caller. A part may be limited to some
// kinds, or to reading.
//
// A scope restricts what a request is about and what a list shows. What keeps the state whole (a
// name is taken, a child is there, somebody refers to it) is judged over all resources, whoever
// asks. docs/tenancy.md says where scopes come from.

#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "projections/resources/entry.h"
#include "projections/resources/state.h"

namespace projections {

using KindSet = std::set<std::string, std::less<>>;

// Returns the dimensions of both, or nothing if they differ in one.
std::optional<Tenancy> MergeTenancies(Tenancy one, const Tenancy& other);
// Returns `org=acme,team=pay`.
std::string TenancyText(const Tenancy& tenancy);
Tenancy TenancyOf(const schemas::Resource& resource);

// A value: copies are independent. Thread-compatible; never blocks.
class TenantScope {
 public:
  struct Part {
    Tenancy dims;        // Without any, the part has every tenant.
    KindSet kinds = {};  // Without any, it has every kind.
    bool is_writable = true;

    bool HasKind(std::string_view kind) const { return kinds.empty() || kinds.contains(kind); }
    bool Has(const schemas::Resource& resource) const;
    bool Includes(const Part& other) const;
    friend auto operator<=>(const Part&, const Part&) = default;
  };

  // Sees everything: tenants are not told apart, or the caller is the system itself.
  static TenantScope All() { return {}; }
  // Sees what contains all of `dims`. Without any it sees nothing: a caller who belongs nowhere is
  // not one who belongs everywhere.
  static TenantScope Of(Tenancy dims);
  static TenantScope UnionOf(std::vector<Part> parts);

  // Whether it sees everything.
  bool is_all() const;
  // They are sorted, and none includes another.
  std::span<const Part> parts() const;

  bool Sees(const ResourceEntry& entry) const { return Sees(entry.table()); }
  // The same for a state that is not in an image (any more).
  bool Sees(const schemas::Resource& resource) const {
    return parts_ == nullptr || HasPartWith(resource);
  }
  bool SeesKind(std::string_view kind) const;
  bool MayWrite(const schemas::Resource& resource) const;

  // Returns the share of this scope that has all of `dims`.
  TenantScope Within(const Tenancy& dims) const;
  // Returns the scope in which a path to a resource of `kind` finds its owners.
  TenantScope ForOwnersOf(std::string_view kind) const;
  // Returns what the caller may make `source` refer to. A reference blocks its target's deletion,
  // so the target must be of a tenant through which the caller may write `source`.
  TenantScope ForTargetsOf(const schemas::Resource& source) const;

  friend bool operator==(const TenantScope& a, const TenantScope& b) {
    return std::ranges::equal(a.parts(), b.parts());
  }

 private:
  TenantScope() = default;
  bool HasPartWith(const schemas::Resource& resource) const;

  std::shared_ptr<const std::vector<Part>> parts_;  // It is null for All.
};

}  // namespace projections
