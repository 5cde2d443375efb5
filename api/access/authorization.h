// Decides what a caller's grants allow (docs/fleet/teams.md). No other code knows the rights of a
// role. Thread-safe; never blocks.

#pragma once

#include "api/access/caller.h"
#include "api/identity/options.h"
#include "engine/state/view.h"

namespace api {

// Nobody can be given these two roles. A caller of the resource API has one of them if it comes
// with an issuer's token, or without a credential to a server that needs none.
inline constexpr char kClientRole[] = "client";
inline constexpr char kSystemRole[] = "system";

// This header narrows any caller to a tenant, as in `org=acme,team=pay`.
inline constexpr char kTenantHeader[] = "X-Halo-Tenant";

bool Allows(const Grant& grant, Access access);

// Gives the caller its grants, and the scope that they make on a route of the class `access`.
void SetGrants(std::vector<Grant> grants, Access access, Caller& caller);

// Returns the caller's unconfined roles, and the names of its permissions on the control plane.
std::vector<std::string> RoleNames(const Caller& caller);
std::vector<std::string> PermissionNames(const Caller& caller);
// Returns the permission of the control plane that includes `access`.
std::string PermissionFor(Access access);

// Fails with kInvalidArgument if resources of the view have tenants, and the settings say nothing
// about tenants. Such a replica would show every team's resources to all callers.
absl::Status CheckStoredTenants(const TenantOptions& options, const engine::View& view);

// The following fail with kPermissionDenied, or with kInvalidArgument for a malformed tenant. Their
// messages are for the client.

// Fails if `tenant` has a dimension that the server lacks.
absl::Status CheckDimensions(const projections::Tenancy& tenant, const TenantOptions& options);

// Confines the caller to the tenant that its request names.
absl::Status NarrowToTenant(const projections::Tenancy& named, const TenantOptions& options,
                            Caller& caller);

// Returns the tenancy of a resource that the caller creates. `in_body` is the request's member
// `tenancy`, or null.
absl::StatusOr<projections::Tenancy> AuthorizeCreate(const Caller& caller, std::string_view kind,
                                                     const JsonValue& in_body,
                                                     const TenantOptions& options);

// Returns whether a report of the caller under this name counts for `verified_reports`.
absl::StatusOr<bool> AuthorizeReport(const Caller& caller, std::string_view adapter);

}  // namespace api
