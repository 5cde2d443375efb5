#include "api/cli/resources/tenant_checks.h"

#include <absl/strings/str_format.h>

#include "api/access/authorization.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli::resources {
namespace {

using projections::Tenancy;
using projections::TenancyText;

// The tenancy becomes a header, in which other characters have a meaning.
absl::Status CheckSpelling(const Tenancy& tenant) {
  for (const auto& [key, value] : tenant) {
    if (!GUARD("cli.tenancy-text", IsWordWith(key, "._-/:") && IsWordWith(value, "._-"))) {
      return absl::FailedPreconditionError(
          "each key and value of tenancy must be a text of letters, digits, '.', '_' and '-'");
    }
  }
  return absl::OkStatus();
}

// The tenant of a new or unreadable resource may be unknown.
std::optional<Tenancy> KnownTenant(const Node& node) {
  if (ValueAt(node.live, "tenancy").is_object()) {
    return node.tenant();
  }
  return node.new_tenant.empty() ? std::nullopt : std::optional(node.new_tenant);
}

// Reads in the tenant, because a gateway may name the caller's own only on routes of resources.
// Returns the tenant to name in a create, which is none on a server without tenants.
absl::StatusOr<Tenancy> ProbeTenant(ResourceClient& client, const Tenancy& tenant) {
  RETURN_IF_ERROR(CheckSpelling(tenant));
  const absl::StatusOr<Reply> reply = client.Get("resources?size=1&fields=tenancy", tenant);
  if (engine::MessageOf(reply.status()).find("this server has no tenants") != std::string::npos) {
    return Tenancy();
  }
  RETURN_IF_ERROR(reply.status());
  // If a gateway drops the header that names the tenant, the server answers for the caller's own,
  // and would create the resource there.
  for (const JsonValue& item : ListAt(reply->body, "items")) {
    if (!GUARD("cli.tenancy-ignored", AreCompatible(TenancyAt(item, "tenancy"), tenant))) {
      return absl::PermissionDeniedError(
          "the server would not create it in the tenant " + TenancyText(tenant) +
          "; use a credential of that tenant, or name its headers with --tenant");
    }
  }
  for (const TenantDimension& dimension : TenantOptionsIn(client.Me()).dimensions) {
    if (dimension.required && !tenant.contains(dimension.key)) {
      return absl::FailedPreconditionError("tenancy needs the dimension " + dimension.key);
    }
  }
  return tenant;
}

// A child takes its owner's tenant, unless claims, a gateway or --tenant name one for it.
Tenancy TenantToName(ResourceClient& client, const Node& node) {
  if (!node.tenant().empty() || node.owner == nullptr || !client.HasTenants()) {
    return node.tenant();
  }
  const Tenancy above = KnownTenant(*node.owner).value_or(Tenancy());
  const std::vector<Grant> grants = GrantsOfCaller(client.Me());
  const bool is_client = grants.empty() || (grants.size() == 1 && grants[0].role == kClientRole);
  const std::size_t named = client.named_dimensions();
  return is_client || (named > 0 && named < above.size()) ? Tenancy() : above;
}

// The server is asked once for each tenant, and for each kind in it.
struct TenantProbes {
  std::map<Tenancy, Tenancy> by_read;
  std::map<std::pair<const Kind*, Tenancy>, Tenancy> by_dry_run;
};

// Only the server knows what claims and a gateway make of the headers, so a dry run asks it.
absl::Status RehearseCreate(ResourceClient& client, Node& node, TenantProbes& probes) {
  const std::pair key(node.kind, node.new_tenant);
  if (const auto known = probes.by_dry_run.find(key); known != probes.by_dry_run.end()) {
    node.new_tenant = known->second;
    return absl::OkStatus();
  }
  if ((node.owner != nullptr && node.owner->live.is_null()) ||
      (!client.HasTenants() && client.named_dimensions() == 0 && node.new_tenant.empty())) {
    return absl::OkStatus();
  }
  Node trial = node;
  std::erase_if(trial.references, [](const auto& link) { return link.second->live.is_null(); });
  const absl::StatusOr<Reply> reply = Create(client, trial, trial.Wanted(), /*is_dry_run=*/true);
  if (!reply.ok()) {
    // The rehearsal reports any other fault, such as an invalid spec.
    const bool stops = AffectsAllRequests(reply.status());
    return stops ? reply.status() : absl::OkStatus();
  }
  const Tenancy own = TenancyAt(reply->body, "tenancy");
  const std::string outcome =
      "it would be created in " + (own.empty() ? "no tenant" : TenancyText(own));
  if (!GUARD("cli.dry-run-tenant", client.IsOfNamedTenant(reply->body))) {
    return absl::PermissionDeniedError(outcome + ", because " + kTenantIgnored);
  }
  if (!own.empty() && !node.new_tenant.empty() && own != node.new_tenant) {
    return absl::PermissionDeniedError(outcome + ", not in " + TenancyText(node.new_tenant));
  }
  node.new_tenant = probes.by_dry_run[key] = own;
  return absl::OkStatus();
}

// The linked resource must be in a new node's tenant, and in that of a grant that covers the node.
bool MayLink(ResourceClient& client, const Node& node, const Node& linked, Access access) {
  const std::optional<Tenancy> theirs = KnownTenant(linked);
  if (!theirs) {
    return true;
  }
  if (!client.HasTenants()) {
    return &linked != node.owner || AreCompatible(*theirs, node.new_tenant);
  }
  Tenancy shared;
  std::ranges::set_intersection(KnownTenant(node).value_or(*theirs), *theirs,
                                std::inserter(shared, shared.end()));
  return std::ranges::includes(*theirs, node.new_tenant) &&
         CheckGrants(client, access, *node.kind, shared).ok();
}

absl::Status RefuseLink(const std::string& what, const Node& linked) {
  const std::string tenant = TenancyText(KnownTenant(linked).value_or(Tenancy()));
  return absl::FailedPreconditionError(
      absl::StrFormat("its %s is of %s, which is outside its own tenant", what,
                      tenant.empty() ? "no tenant" : "the tenant " + tenant));
}

absl::Status CheckTenantOf(ResourceClient& client, Node& node, Access access,
                           TenantProbes& probes) {
  const bool is_new = node.live.is_null();
  if (const Tenancy tenant = is_new ? TenantToName(client, node) : Tenancy(); !tenant.empty()) {
    if (!probes.by_read.contains(tenant)) {
      ASSIGN_OR_RETURN(probes.by_read[tenant], ProbeTenant(client, tenant));
    }
    node.new_tenant = probes.by_read[tenant];
  }
  RETURN_IF_ERROR(CheckGrants(client, access, *node.kind, KnownTenant(node)));
  if (is_new && access == Access::kEdit) {
    RETURN_IF_ERROR(RehearseCreate(client, node, probes));
  }
  if (is_new && node.owner != nullptr &&
      !GUARD("cli.owner-tenant", MayLink(client, node, *node.owner, access))) {
    return RefuseLink("owner", *node.owner);
  }
  for (const auto& link : node.references) {
    if (!GUARD("cli.target-tenant", MayLink(client, node, *link.second, access))) {
      return RefuseLink("target " + link.second->label(), *link.second);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckGrants(ResourceClient& client, Access access, const Kind& kind,
                         const std::optional<Tenancy>& tenant) {
  std::vector<std::string> texts;
  for (const Grant& grant : GrantsOfCaller(client.Me())) {
    if (Allows(grant, access) && (!tenant || std::ranges::includes(*tenant, grant.tenant)) &&
        (grant.kinds.empty() || grant.kinds.contains(kind.kind))) {
      return absl::OkStatus();
    }
    texts.push_back(grant.ToString());
  }
  if (GUARD("cli.tenancy-granted", texts.empty())) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(
      absl::StrFormat("your grants do not allow this%s; you have %s",
                      tenant && !tenant->empty() ? " in the tenant " + TenancyText(*tenant) : "",
                      JoinTexts(texts, ", ")));
}

absl::Status CheckTenants(ResourceClient& client, const std::vector<Node*>& nodes, Access access) {
  TenantProbes probes;
  for (Node* node : nodes) {
    const Document& document = *node->document;
    if (IsDeleting(document.value) || (!node->live.is_null() && !IsWaiting(node->live) &&
                                       JsonEquals(WritablePart(node->live), node->Wanted()))) {
      continue;
    }
    if (const absl::Status status = CheckTenantOf(client, *node, access, probes);
        !GUARD("cli.tenancy-first", status.ok())) {
      return document.Refuse("tenancy", node->label() + ": " + engine::MessageOf(status));
    }
  }
  return absl::OkStatus();
}

}  // namespace api::cli::resources
