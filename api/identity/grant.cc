#include "api/identity/grant.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/identity/tenant_headers.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::size_t kMaxGrantDimensions = 32;
constexpr std::size_t kMaxGrantKinds = 256;

bool IsNameInGrant(const JsonValue& value) {
  const std::string text = TextAt(value, "");
  return !text.empty() && text.size() <= 255 && text == engine::Trim(text) && !HasControl(text);
}

absl::Status ReadGrantMember(std::string_view name, const JsonValue& value, Grant& grant) {
  if (name == "role") {
    grant.role = TextAt(value, "");
  } else if (name == "tenant") {
    ASSIGN_OR_RETURN(grant.tenant, ParseTenancy(value, name));
    if (GUARD_AGAINST("grant.empty-tenant", grant.tenant.empty())) {
      return absl::InvalidArgumentError("tenant is empty; leave it out for all tenants");
    }
  } else if (name == "kinds") {
    const JsonArray& kinds = ListAt(value, "");
    if (GUARD_AGAINST("grant.empty-kinds", kinds.empty()) || kinds.size() > kMaxGrantKinds ||
        !std::ranges::all_of(kinds, IsNameInGrant)) {
      return absl::InvalidArgumentError(
          "kinds must be a list of 1 to 256 kinds; leave it out for all kinds");
    }
    for (const JsonValue& kind : kinds) {
      grant.kinds.emplace(ViewOf(kind));
    }
  } else if (name == "adapter") {
    grant.adapter = TextAt(value, "");
    if (!IsNameInGrant(value)) {
      return absl::InvalidArgumentError("adapter must be a name of 1 to 255 bytes");
    }
  } else {
    return absl::InvalidArgumentError("unknown field " + YamlString(name.substr(0, 64)));
  }
  return absl::OkStatus();
}

}  // namespace

bool IsControlPlaneRole(std::string_view name) {
  return name == "viewer" || name == "operator" || name == "approver" || name == "auditor" ||
         name == "admin";
}

absl::StatusOr<projections::Tenancy> ParseTenancy(const JsonValue& value, std::string_view name) {
  if (!value.is_object() || value.get_object().size() > kMaxGrantDimensions) {
    return absl::InvalidArgumentError(absl::StrFormat(
        R"(%s must map at most 32 dimensions to their values, as in {"team": "pay"})", name));
  }
  projections::Tenancy tenancy;
  for (const auto& [key, member] : value.get_object()) {
    const std::string text = TextAt(member, "");
    if (text.empty() || !IsTenantValue(text)) {
      return absl::InvalidArgumentError(absl::StrFormat(
          "each value of %s must be a text of 1 to 63 letters, digits, '.', '_' and '-'", name));
    }
    tenancy.emplace(key, text);
  }
  return tenancy;
}

absl::StatusOr<projections::Tenancy> ParseTenancyText(std::string_view text,
                                                      std::string_view name) {
  JsonObject members;
  for (std::size_t start = 0; start <= text.size();) {
    const std::string_view pair = text.substr(start, text.find(',', start) - start);
    start += pair.size() + 1;
    const std::size_t sign = pair.find('=');
    const std::string_view key = engine::Trim(pair.substr(0, sign));
    if (sign == std::string_view::npos || key.empty() || members.contains(key)) {
      return absl::InvalidArgumentError(
          absl::StrFormat("%s must name each dimension once, as in org=acme,team=pay", name));
    }
    members[key] = engine::Trim(pair.substr(sign + 1));
  }
  return ParseTenancy(members, name);
}

absl::StatusOr<Grant> Grant::Parse(const JsonObject& members) {
  Grant grant;
  for (const auto& [name, value] : members) {
    RETURN_IF_ERROR(ReadGrantMember(name, value, grant));
  }
  const bool is_for_resources =
      grant.role == "viewer" || grant.role == "editor" || grant.role == "adapter";
  if (!is_for_resources && grant.role != "flags" && !IsControlPlaneRole(grant.role)) {
    return absl::InvalidArgumentError(
        "role must be viewer, operator, approver, auditor, admin, editor, adapter or flags");
  }
  if (grant.is_confined() && !GUARD("grant.confinable", is_for_resources)) {
    return absl::InvalidArgumentError(
        "only the roles viewer, editor and adapter can have a tenant or kinds");
  }
  if (!GUARD("grant.adapter-named", grant.adapter.empty() == (grant.role != "adapter"))) {
    return absl::InvalidArgumentError(
        grant.adapter.empty() ? "the role adapter needs `adapter`, the name under which it reports"
                              : "only the role adapter can have `adapter`");
  }
  return grant;
}

JsonObject Grant::ToJson() const {
  JsonObject json;
  json["role"] = role;
  if (!tenant.empty()) {
    json["tenant"] = JsonObjectOf(tenant);
  }
  if (!kinds.empty()) {
    json["kinds"] = JsonArray(kinds.begin(), kinds.end());
  }
  if (!adapter.empty()) {
    json["adapter"] = adapter;
  }
  return json;
}

std::string Grant::ToString() const {
  std::vector<std::string> limits = {projections::TenancyText(tenant), JoinTexts(kinds, ", ")};
  std::erase(limits, "");
  return role + (adapter.empty() ? "" : " " + adapter) +
         (limits.empty() ? "" : " (" + JoinTexts(limits, "; ") + ")");
}

bool Grant::is_for_control_plane() const {
  return GUARD("grant.confined", !is_confined()) && IsControlPlaneRole(role);
}

}  // namespace api
