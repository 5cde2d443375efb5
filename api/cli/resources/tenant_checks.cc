#include "api/cli/resources/tenant_checks.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/dispatch/authorization.h"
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

absl::Status CheckGrants(const JsonValue& me, const Node& node, Access access) {
  const Tenancy tenant = node.tenant();
  std::vector<std::string> texts;
  for (const Grant& grant : GrantsOfCaller(me)) {
    if (Allows(grant, access) && std::ranges::includes(tenant, grant.tenant) &&
        (grant.kinds.empty() || grant.kinds.contains(node.kind->kind))) {
      return absl::OkStatus();
    }
    texts.push_back(grant.ToString());
  }
  return GUARD("cli.tenancy-granted", texts.empty())
             ? absl::OkStatus()
             : absl::PermissionDeniedError(
                   absl::StrFormat("your grants do not allow this in the tenant %s; you have %s",
                                   TenancyText(tenant), JoinTexts(texts, ", ")));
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
  // An older server answers for the caller's tenant, and would create the resource there.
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

absl::Status CheckTenantOf(ResourceClient& client, Node& node, Access access,
                           std::map<Tenancy, Tenancy>& probed) {
  if (node.live.is_null()) {
    const Tenancy tenant = node.tenant();
    if (!probed.contains(tenant)) {
      ASSIGN_OR_RETURN(probed[tenant], ProbeTenant(client, tenant));
    }
    node.new_tenant = probed[tenant];
    if (node.owner != nullptr &&
        !GUARD("cli.owner-tenant", AreCompatible(node.owner->tenant(), node.new_tenant))) {
      return absl::FailedPreconditionError("its owner is of the tenant " +
                                           TenancyText(node.owner->tenant()));
    }
  }
  return CheckGrants(client.Me(), node, access);
}

}  // namespace

absl::Status CheckTenants(ResourceClient& client, const std::vector<Node*>& nodes, Access access) {
  std::map<Tenancy, Tenancy> probed;
  for (Node* node : nodes) {
    const Document& document = *node->document;
    if (MapAt(document.value, "tenancy").empty() || IsDeleting(document.value) ||
        (!node->live.is_null() && JsonEquals(WritablePart(node->live), node->Wanted()))) {
      continue;
    }
    if (const absl::Status status = CheckTenantOf(client, *node, access, probed);
        !GUARD("cli.tenancy-first", status.ok())) {
      return document.Refuse("tenancy", node->label() + ": " + engine::MessageOf(status));
    }
  }
  return absl::OkStatus();
}

}  // namespace api::cli::resources
