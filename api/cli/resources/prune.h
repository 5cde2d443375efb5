// Pruner deletes the resources that match a selector and are in no document. One thread; blocks.

#pragma once

#include <ostream>

#include "api/cli/resources/plan.h"
#include "api/cli/resources/selector.h"
#include "api/cli/resources/undo_span.h"

namespace api::cli::resources {

// Returns the label with the tenant, which the log of a pipeline needs as much as a terminal does.
std::string LabelWithTenant(const JsonValue& resource);

class Pruner {
 public:
  // `nodes` must have passed the rehearsal before Find.
  Pruner(ResourceClient& client, const std::vector<Node*>& nodes)
      : client_(client), nodes_(nodes) {}

  // Decides what to delete, and writes nothing. Fails if a deletion would reach a resource that
  // stays or is paused, or if it cannot tell. Call it once.
  absl::Status Find(const Selector& selector, Access access);

  // Returns the resources after AddNames, in the order of their deletion.
  JsonArray Resources() const;

  // Call it after the nodes were written. It stops at the first failure, and at a resource that has
  // changed since Find.
  absl::Status Delete(UndoSpan& span, Format format, std::ostream& out);

 private:
  struct Surplus {
    const Kind* kind = nullptr;
    JsonValue resource;
    // The deletion of this resource, or of this owner of it, removes it.
    Surplus* root = nullptr;
    // Only a root has these: all that its deletion removes, and the roots that must wait for it.
    std::vector<const Surplus*> members = {};
    std::set<std::string> blocked = {};
  };

  absl::Status List(const Selector& selector);
  std::set<projections::Tenancy> TenantsInScope(const Selector& selector);
  absl::Status CheckDocuments() const;
  absl::Status CheckRights(const Surplus& one, Access access);
  absl::Status CheckChildren(const Surplus& one);
  absl::Status CheckReferrers(const Surplus& one);
  bool IsLeaving(const JsonValue& resource) const;
  Surplus* SurplusAt(const JsonValue& link);
  Surplus& RootOf(Surplus& one);
  absl::Status Order();
  absl::StatusOr<JsonValue> DeleteRoot(const Surplus& root, UndoSpan& span);

  ResourceClient& client_;
  const std::vector<Node*>& nodes_;
  // The keys of these three are ids.
  std::set<std::string> described_;
  std::set<std::string> scheduled_;  // They wait for their own deletion or for an owner's.
  std::map<std::string, Surplus> surplus_;
  std::vector<const Surplus*> roots_;
};

}  // namespace api::cli::resources
