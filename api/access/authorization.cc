#include "api/access/authorization.h"

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/image.h"

namespace api {
namespace {

constexpr unsigned AccessBits(auto... classes) {
  return ((1U << static_cast<unsigned>(classes)) | ...);
}

struct RoleRights {
  std::string_view name;
  unsigned on_resources;      // These hold within the grant's tenant and kinds.
  unsigned on_control_plane;  // Only an unconfined grant has these.
};

constexpr unsigned kReading = AccessBits(Access::kResources, Access::kBrowse);
constexpr unsigned kEditing = kReading | AccessBits(Access::kEdit, Access::kUndo);
constexpr unsigned kReporting = kReading | AccessBits(Access::kReport);
constexpr unsigned kOwning = kEditing | kReporting | AccessBits(Access::kForceDelete);
constexpr unsigned kLoggedIn = AccessBits(Access::kSession, Access::kFlags);
constexpr unsigned kViewing = kLoggedIn | AccessBits(Access::kRead);

constexpr RoleRights kRoleRights[] = {
    {"viewer", kReading, kViewing},
    {"operator", kReading, kViewing | AccessBits(Access::kOperate)},
    {"approver", kReading, kViewing | AccessBits(Access::kApprove)},
    {"auditor", 0, kLoggedIn | AccessBits(Access::kAudit)},
    {"admin", kOwning,
     kViewing | AccessBits(Access::kOperate, Access::kApprove, Access::kAudit, Access::kAdmin)},
    {"editor", kEditing, 0},
    {"adapter", kReporting, 0},
    {"flags", 0, AccessBits(Access::kFlags)},
    {kClientRole, kOwning, 0},
    {kSystemRole, kReporting, 0},
};

constexpr std::pair<Access, const char*> kPermissionNames[] = {{Access::kRead, "read"},
                                                               {Access::kOperate, "operate"},
                                                               {Access::kApprove, "approve"},
                                                               {Access::kAudit, "audit"},
                                                               {Access::kAdmin, "admin"}};

// Returns the widest tenants in which `scope` may write resources of the kind.
std::vector<projections::Tenancy> WritableTenants(const projections::TenantScope& scope,
                                                  std::string_view kind) {
  std::vector<projections::TenantScope::Part> parts;
  for (const projections::TenantScope::Part& part : scope.parts()) {
    if (GUARD("grant.create", part.is_writable && part.HasKind(kind))) {
      parts.push_back({part.dims});
    }
  }
  const auto widest = projections::TenantScope::UnionOf(std::move(parts));
  std::vector<projections::Tenancy> tenants;
  for (const projections::TenantScope::Part& part : widest.parts()) {
    tenants.push_back(part.dims);
  }
  return tenants;
}

absl::Status CheckNewTenant(const projections::Tenancy& tenant, const TenantOptions& options) {
  RETURN_IF_ERROR(CheckDimensions(tenant, options));
  for (const TenantDimension& dimension : options.dimensions) {
    if (options.enabled && dimension.required &&
        !GUARD("grant.whole-tenant", tenant.contains(dimension.key))) {
      return absl::PermissionDeniedError(absl::StrFormat(
          "the header %s is required, or tenancy.%s in the body",
          dimension.header.empty() ? kTenantHeader : dimension.header, dimension.key));
    }
  }
  return options.enabled && tenant.empty()
             ? absl::PermissionDeniedError("no header names a tenant, and the body has no tenancy")
             : absl::OkStatus();
}

}  // namespace

bool Allows(const Grant& grant, Access access) {
  const auto* role = std::ranges::find(kRoleRights, grant.role, &RoleRights::name);
  if (role == std::end(kRoleRights)) {
    return false;
  }
  const bool is_global = GUARD("grant.no-control-plane", !grant.is_confined());
  const unsigned rights = role->on_resources | (is_global ? role->on_control_plane : 0);
  return access == Access::kSelf || (rights & AccessBits(access)) != 0;
}

void SetGrants(std::vector<Grant> grants, Access access, Caller& caller) {
  std::vector<projections::TenantScope::Part> parts;
  for (const Grant& grant : grants) {
    if (Allows(grant, Access::kResources)) {
      parts.push_back({grant.tenant, grant.kinds, Allows(grant, access)});
    }
  }
  caller.tenant = projections::TenantScope::UnionOf(std::move(parts));
  caller.is_admin =
      std::ranges::any_of(grants, [](const Grant& one) { return Allows(one, Access::kAdmin); });
  caller.grants = std::move(grants);
}

std::vector<std::string> RoleNames(const Caller& caller) {
  std::vector<std::string> names;
  for (const RoleRights& role : kRoleRights) {
    if (std::ranges::any_of(caller.grants, [&role](const Grant& grant) {
          return grant.role == role.name && !grant.is_confined();
        })) {
      names.emplace_back(role.name);
    }
  }
  return names;
}

std::vector<std::string> PermissionNames(const Caller& caller) {
  std::vector<std::string> names;
  for (const auto& [access, name] : kPermissionNames) {
    if (caller.May(access)) {
      names.emplace_back(name);
    }
  }
  return names;
}

std::string PermissionFor(Access access) {
  for (const auto& [named, name] : kPermissionNames) {
    if (named == access) {
      return name;
    }
  }
  return Allows({"viewer"}, access) ? "read" : "admin";
}

absl::Status CheckStoredTenants(const TenantOptions& options, const engine::View& view) {
  if (GUARD("tenant.store-decides", !options.is_undecided)) {
    return absl::OkStatus();
  }
  // No resource is served from a stream that cannot be read.
  const auto image = engine::ImageIn<projections::ResourcesImage>(view);
  if (!image.ok() || (*image)->size() == (*image)->without_tenancy()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "the store's resources belong to tenants, but this server has none: give it the section "
      "server.tenant of the other replicas, or write `server.tenant.enabled: false` to show all "
      "resources to every caller");
}

absl::Status CheckDimensions(const projections::Tenancy& tenant, const TenantOptions& options) {
  for (const auto& [key, value] : tenant) {
    if (!options.enabled) {
      return absl::InvalidArgumentError("this server has no tenants; set server.tenant.enabled");
    }
    if (std::ranges::count(options.dimensions, key, &TenantDimension::key) == 0) {
      std::vector<std::string> keys(options.dimensions.size());
      std::ranges::transform(options.dimensions, keys.begin(), &TenantDimension::key);
      return absl::InvalidArgumentError(
          absl::StrFormat("tenants have no dimension %s; the dimensions are %s",
                          YamlString(key.substr(0, 64)), JoinTexts(keys, ", ")));
    }
  }
  return absl::OkStatus();
}

absl::Status NarrowToTenant(const projections::Tenancy& named, const TenantOptions& options,
                            Caller& caller) {
  RETURN_IF_ERROR(CheckDimensions(named, options));
  caller.tenant = caller.tenant.Within(named);
  return caller.tenant.parts().empty()
             ? absl::PermissionDeniedError("the caller has no grant for the tenant " +
                                           projections::TenancyText(named))
             : absl::OkStatus();
}

absl::StatusOr<projections::Tenancy> AuthorizeCreate(const Caller& caller, std::string_view kind,
                                                     const JsonValue& in_body,
                                                     const TenantOptions& options) {
  // HyperFleet's contract is that the body of a client with one tenant has no say.
  const bool is_client = caller.grants.size() == 1 && caller.grants.front().role == kClientRole;
  projections::Tenancy named;
  if (GUARD_AGAINST("grant.body-tenancy", options.enabled && !is_client && !in_body.is_null())) {
    ASSIGN_OR_RETURN(named, ParseTenancy(in_body, "tenancy"));
    RETURN_IF_ERROR(CheckDimensions(named, options));
  }
  std::vector<projections::Tenancy> tenants = WritableTenants(caller.tenant.Within(named), kind);
  if (tenants.empty()) {
    return absl::PermissionDeniedError(
        absl::StrFormat("the caller's grants and headers allow no new %s%s", kind,
                        named.empty() ? "" : " in the tenant " + projections::TenancyText(named)));
  }
  if (!GUARD("grant.one-tenant", tenants.size() == 1)) {
    std::vector<std::string> texts(tenants.size());
    std::ranges::transform(tenants, texts.begin(), projections::TenancyText);
    return absl::PermissionDeniedError(
        absl::StrFormat("the caller has several tenants (%s); name one in `tenancy` or in %s",
                        JoinTexts(texts, "; "), kTenantHeader));
  }
  RETURN_IF_ERROR(CheckNewTenant(tenants.front(), options));
  return std::move(tenants.front());
}

absl::StatusOr<bool> AuthorizeReport(const Caller& caller, std::string_view adapter) {
  const auto own = std::ranges::find(caller.grants, "adapter", &Grant::role);
  if (own == caller.grants.end()) {
    return caller.is_admin || caller.is_system;
  }
  if (!GUARD("grant.adapter", own->adapter == adapter)) {
    return absl::PermissionDeniedError(
        absl::StrFormat("this token reports only as the adapter '%s'", own->adapter));
  }
  return true;
}

}  // namespace api
