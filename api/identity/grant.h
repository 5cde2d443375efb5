// A grant is a role, perhaps confined to a tenant and to kinds (docs/fleet/teams.md).
// api/access/authorization.h says what it allows. Thread-safe; never blocks.

#pragma once

#include <string>

#include <absl/status/statusor.h>

#include "api/common/json.h"
#include "projections/resources/tenant_scope.h"

namespace api {

struct Grant {
  // Reads `{role, tenant?, kinds?, adapter?}`. A member that is blank, empty or unknown is an
  // error, because leaving it out would widen the grant.
  static absl::StatusOr<Grant> Parse(const JsonObject& members);
  JsonObject ToJson() const;
  // Returns a text such as `editor (team=pay; Database)`.
  std::string ToString() const;

  bool is_confined() const { return !tenant.empty() || !kinds.empty(); }
  // Whether it is an unconfined role of the control plane.
  bool is_for_control_plane() const;

  friend bool operator==(const Grant&, const Grant&) = default;

  std::string role;
  projections::Tenancy tenant = {};
  projections::KindSet kinds = {};
  std::string adapter = {};  // The role `adapter` reports under this name.
};

// Whether the name is viewer, operator, approver, auditor or admin.
bool IsControlPlaneRole(std::string_view name);

// Reads an object of dimensions, which may be empty. Errors call it `name`.
absl::StatusOr<projections::Tenancy> ParseTenancy(const JsonValue& value, std::string_view name);
// Reads `org=acme,team=pay`.
absl::StatusOr<projections::Tenancy> ParseTenancyText(std::string_view text, std::string_view name);

}  // namespace api
