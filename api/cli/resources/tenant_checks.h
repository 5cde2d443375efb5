// Checks the `tenancy` of documents against the caller, before any write. One thread; blocks.

#pragma once

#include "api/cli/resources/plan.h"

namespace api::cli::resources {

// Fails with the file and the line if a node would change, and the caller lacks `access` in its
// document's tenant. It sets `new_tenant` of the nodes that are to be created there.
absl::Status CheckTenants(ResourceClient& client, const std::vector<Node*>& nodes, Access access);

}  // namespace api::cli::resources
