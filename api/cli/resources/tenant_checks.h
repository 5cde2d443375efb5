// Checks tenants and kinds against the caller's grants, before any write. One thread; blocks.

#pragma once

#include "api/cli/resources/plan.h"

namespace api::cli::resources {

// Fails if the caller's grants are known, and none allows `access` to the kind in the tenant.
// Without a tenant, a grant for any will do.
absl::Status CheckGrants(ResourceClient& client, Access access, const Kind& kind,
                         const std::optional<projections::Tenancy>& tenant);

// Fails with the file and the line if a node would change, and the caller lacks `access` to it or
// it links to another tenant. It sets `new_tenant` of new nodes, and takes them in a plan's order.
absl::Status CheckTenants(ResourceClient& client, const std::vector<Node*>& nodes, Access access);

}  // namespace api::cli::resources
