#include "api/cli/resources/prune.h"

#include <algorithm>
#include <iostream>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/cli/resources/deletion_forecast.h"
#include "api/cli/resources/pause.h"
#include "api/cli/resources/targets.h"
#include "api/cli/resources/tenant_checks.h"
#include "api/common/json_path.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli::resources {
namespace {

absl::Status CannotPrune(const JsonValue& resource, const absl::Status& why) {
  return why.ok() ? why
                  : absl::FailedPreconditionError(absl::StrFormat(
                        "cannot prune %s: %s", LabelOf(resource), engine::MessageOf(why)));
}

bool HaveSameGeneration(const JsonValue& one, const JsonValue& other) {
  return GUARD("cli.prune-changed", NumberAt(one, "generation") == NumberAt(other, "generation"));
}

bool IsSelected(const Node& node, const Selector& selector) {
  const JsonValue& document = node.document->value;
  return !IsDeleting(document) && selector.Matches(MapAt(document, "labels"));
}

}  // namespace

std::string LabelWithTenant(const JsonValue& resource) {
  const projections::Tenancy tenant = TenancyAt(resource, "tenancy");
  return LabelOf(resource) +
         (tenant.empty() ? "" : " (" + Printable(projections::TenancyText(tenant)) + ")");
}

absl::Status Pruner::Find(const Selector& selector, Access access) {
  const auto is_selected = [&selector](const Node* node) { return IsSelected(*node, selector); };
  if (!GUARD("cli.prune-empty", std::ranges::any_of(nodes_, is_selected))) {
    return absl::FailedPreconditionError(
        "the input has no resources that match the selector, so --prune would delete all that do; "
        "use `halo delete` if you mean that");
  }
  for (const Node* node : nodes_) {
    described_.insert(node->id());
    // The resource of a skipped document may have been restored since.
    if (IsDeleting(node->document->value)) {
      described_.insert(TextAt(node->document->value, "id"));
    } else if (node->live.is_null() && !is_selected(node)) {
      std::cerr << "warning: " << node->label()
                << " does not match the selector, so removing its document will not delete it\n";
    }
  }
  RETURN_IF_ERROR(List(selector));
  RETURN_IF_ERROR(CheckDocuments());
  for (const auto& [id, one] : surplus_) {
    RETURN_IF_ERROR(CannotPrune(one.resource, CheckRights(one, access)));
    RETURN_IF_ERROR(CannotPrune(one.resource, CheckChildren(one)));
    RETURN_IF_ERROR(CannotPrune(one.resource, CheckReferrers(one)));
  }
  RETURN_IF_ERROR(Order());
  return CheckNoneIsPaused(client_, Resources());
}

// Another team may use the same label, so the files speak only for their own tenants.
std::set<projections::Tenancy> Pruner::TenantsInScope(const Selector& selector) {
  std::set<projections::Tenancy> tenants;
  std::set<projections::Tenancy> named;
  const std::vector<Grant> grants = GrantsOfCaller(client_.Me());
  for (const Node* node : nodes_) {
    if (!GUARD("cli.prune-selected-tenants", IsSelected(*node, selector))) {
      continue;
    }
    named.insert(TenancyAt(node->document->value, "tenancy"));
    if (!node->live.is_null()) {
      tenants.insert(node->tenant());
    } else if (node->rehearsed_tenant || !node->new_tenant.empty()) {
      tenants.insert(node->rehearsed_tenant.value_or(node->new_tenant));
    } else if (node->owner == nullptr && grants.size() == 1 && client_.named_dimensions() == 0 &&
               !grants.front().tenant.empty()) {
      tenants.insert(grants.front().tenant);
    }
  }
  if (tenants.empty() && !client_.HasTenants()) {
    tenants.emplace();
  }
  // A document without a tenancy may have matched another team's namesake.
  const bool has_one = tenants.size() == 1;
  std::erase_if(tenants, [&](const projections::Tenancy& one) {
    const bool is_own =
        !grants.empty() && std::ranges::count(grants, one, &Grant::tenant) == std::ssize(grants);
    const bool is_implied = has_one && (one.empty() || is_own || client_.named_dimensions() > 0);
    return !GUARD("cli.prune-named-tenants", is_implied || (!one.empty() && named.contains(one)));
  });
  return tenants;
}

absl::Status Pruner::List(const Selector& selector) {
  ASSIGN_OR_RETURN(Found found, client_.List("resources", {selector.Search()}));
  JsonArray items;
  for (JsonValue& item : found.items) {
    if (!IsDeleting(item) && !described_.contains(TextAt(item, "id"))) {
      items.push_back(std::move(item));
    }
  }
  RETURN_IF_ERROR(AddNames(client_, "", items));
  // An owner's full name sorts before those of its children.
  std::ranges::sort(items, {}, FullName);
  const std::set<projections::Tenancy> tenants = TenantsInScope(selector);
  std::map<projections::Tenancy, int> foreign;
  for (JsonValue& item : items) {
    const projections::Tenancy tenant = TenancyAt(item, "tenancy");
    const std::string id = TextAt(item, "id");
    const bool is_named = !tenant.empty() && tenant.size() == client_.named_dimensions();
    if (!GUARD("cli.prune-tenant", is_named || tenants.contains(tenant))) {
      ++foreign[tenant];
    } else if (IsWaiting(item) || scheduled_.contains(TextAt(item, "owner_references.id"))) {
      scheduled_.insert(id);
      WarnOfRefusedDeletion(item);
    } else {
      const absl::StatusOr<const Kind*> kind = client_.FindKind(TextAt(item, "kind"));
      RETURN_IF_ERROR(CannotPrune(item, kind.status()));
      surplus_.emplace(id, Surplus{*kind, std::move(item)});
    }
  }
  for (const auto& [tenant, count] : foreign) {
    std::cerr << "warning: no matching document names "
              << (tenant.empty() ? "the empty tenant" : Printable(projections::TenancyText(tenant)))
              << ", so --prune leaves its resources alone; the selector matches " << count << "\n";
  }
  return absl::OkStatus();
}

absl::Status Pruner::CheckDocuments() const {
  for (const Node* node : nodes_) {
    std::vector<const Node*> needed = node->Links();
    needed.push_back(node);
    for (const Node* other : needed) {
      if (GUARD_AGAINST("cli.prune-needed",
                        surplus_.contains(other->id()) || scheduled_.contains(other->id()))) {
        return node->Refuse(absl::FailedPreconditionError("it needs " + other->label() +
                                                          ", which --prune deletes"));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status Pruner::CheckRights(const Surplus& one, Access access) {
  const projections::Tenancy tenant = TenancyAt(one.resource, "tenancy");
  for (const Kind& kind : client_.kinds()) {
    if (kind.parent_kind == one.kind->kind &&
        !GUARD("cli.prune-unseen", CheckGrants(client_, Access::kResources, kind, tenant).ok())) {
      return absl::FailedPreconditionError("it may own " + kind.plural +
                                           ", which your grants cannot read");
    }
  }
  return CheckGrants(client_, access, *one.kind, tenant);
}

bool Pruner::IsLeaving(const JsonValue& resource) const {
  const std::string id = TextAt(resource, "id");
  const auto found = surplus_.find(id);
  return IsDeleting(resource) || scheduled_.contains(id) ||
         (IsWaiting(resource) && !described_.contains(id)) ||
         (found != surplus_.end() && HaveSameGeneration(found->second.resource, resource));
}

absl::Status Pruner::CheckChildren(const Surplus& one) {
  if (std::ranges::count(client_.kinds(), one.kind->kind, &Kind::parent_kind) == 0) {
    return absl::OkStatus();
  }
  const std::string search = "owner_id = " + SearchText(TextAt(one.resource, "id"));
  ASSIGN_OR_RETURN(const Found children,
                   client_.List("resources", {.search = search, .is_brief = true}));
  for (const JsonValue& child : children.items) {
    if (!GUARD("cli.prune-cascade", IsLeaving(child))) {
      return absl::FailedPreconditionError("it owns " + LabelOf(child) + ", which is not pruned");
    }
  }
  return absl::OkStatus();
}

absl::Status Pruner::CheckReferrers(const Surplus& one) {
  for (const Kind& kind : client_.kinds()) {
    for (const projections::ReferenceDescriptor& type : kind.references) {
      if (type.target_kind != one.kind->kind || client_.LacksRight(Access::kResources, kind)) {
        continue;
      }
      const Query query{
          .is_brief = true, .ref_type = type.ref_type, .ref_target_id = TextAt(one.resource, "id")};
      ASSIGN_OR_RETURN(const Found referrers, client_.List(kind.plural, query));
      for (const JsonValue& referrer : referrers.items) {
        // A document that keeps its reference has failed CheckDocuments.
        if (!GUARD("cli.prune-referrer",
                   IsLeaving(referrer) || described_.contains(TextAt(referrer, "id")))) {
          return absl::FailedPreconditionError(LabelOf(referrer) + " refers to it");
        }
      }
    }
  }
  return absl::OkStatus();
}

Pruner::Surplus* Pruner::SurplusAt(const JsonValue& link) {
  const auto found = surplus_.find(TextAt(link, "id"));
  return found == surplus_.end() ? nullptr : &found->second;
}

// A child that cascades is left to its owner's deletion, so that it shares the owner's delay.
Pruner::Surplus& Pruner::RootOf(Surplus& one) {
  Surplus* owner = SurplusAt(ValueAt(one.resource, "owner_references"));
  if (GUARD("cli.prune-with-owner", owner == nullptr)) {
    return one;
  }
  return Cascades(*one.kind) ? RootOf(*owner) : one;
}

// Children and referrers come first.
absl::Status Pruner::Order() {
  for (auto& [id, one] : surplus_) {
    one.root = &RootOf(one);
    one.root->members.push_back(&one);
  }
  std::map<const Surplus*, int> blockers;
  const auto block = [&](Surplus& root, const JsonValue& link) {
    if (const Surplus* other = SurplusAt(link);
        other != nullptr && other->root != &root &&
        root.blocked.insert(TextAt(other->root->resource, "id")).second) {
      ++blockers[other->root];
    }
  };
  for (const auto& [id, one] : surplus_) {
    block(*one.root, ValueAt(one.resource, "owner_references"));
    for (const auto& type : MapAt(one.resource, "references")) {
      for (const JsonValue& target : ListAt(type.value(), "")) {
        block(*one.root, target);
      }
    }
  }
  for (const auto& [id, one] : surplus_) {
    if (one.root == &one && blockers[&one] == 0) {
      roots_.push_back(&one);
    }
  }
  for (std::size_t i = 0; i < roots_.size(); ++i) {
    for (const std::string& id : roots_[i]->blocked) {
      if (const Surplus* next = &surplus_.at(id); --blockers[next] == 0) {
        roots_.push_back(next);
      }
    }
  }
  for (const auto& [id, one] : surplus_) {
    if (blockers[&one] > 0) {
      return CannotPrune(one.resource, absl::FailedPreconditionError(
                                           "a circle of references holds it; remove one first"));
    }
  }
  return absl::OkStatus();
}

JsonArray Pruner::Resources() const {
  JsonArray resources;
  for (const Surplus* root : roots_) {
    for (const Surplus* member : root->members) {
      resources.push_back(member->resource);
    }
  }
  return resources;
}

// Returns the resource as the server shows it afterwards, or null.
absl::StatusOr<JsonValue> Pruner::DeleteRoot(const Surplus& root, UndoSpan& span) {
  const std::string path = PathOf(*root.kind, root.resource);
  const absl::StatusOr<Reply> current = client_.Get(path);
  if (absl::IsNotFound(current.status()) || (current.ok() && IsDeleting(current->body))) {
    return JsonValue();
  }
  RETURN_IF_ERROR(current.status());
  if (!HaveSameGeneration(current->body, root.resource)) {
    return absl::AbortedError("it was changed meanwhile");
  }
  for (const Surplus* member : root.members) {
    RETURN_IF_ERROR(CheckChildren(*member));
  }
  ASSIGN_OR_RETURN(Reply deleted, client_.Change("DELETE", path, nullptr, current->etag));
  span.Add(deleted, current->etag);
  return std::move(deleted.body);
}

absl::Status Pruner::Delete(UndoSpan& span, Format format, std::ostream& out) {
  // A new node may have turned out to be a resource that another run had just created.
  RETURN_IF_ERROR(CheckDocuments());
  for (const Surplus* root : roots_) {
    const absl::StatusOr<JsonValue> after = DeleteRoot(*root, span);
    RETURN_IF_ERROR(CannotPrune(root->resource, after.status()));
    for (const Surplus* member : root->members) {
      JsonValue shown = member->resource;
      shown.as_object()["delete_after"] = ValueAt(*after, "delete_after");
      const std::string label = format == Format::kJson ? LabelOf(shown) : LabelWithTenant(shown);
      shown.as_object().erase("tenancy");  // A terminal would show it twice.
      RETURN_IF_ERROR(PrintOutcome(label, shown, "pruned", format, out));
    }
  }
  return absl::OkStatus();
}

}  // namespace api::cli::resources
