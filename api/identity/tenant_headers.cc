#include "api/identity/tenant_headers.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::size_t kMaxValueBytes = 63;
constexpr std::size_t kMaxClaimedTenants = 100;

std::string Doubled(std::string_view header) {
  return absl::StrFormat("the header %s is given more than once", header);
}

// Returns the values of a claim that is a text or a list of texts, or nothing if it is malformed.
std::optional<std::vector<std::string>> TenantValuesIn(const JsonValue* claim) {
  std::vector<std::string> values;
  if (claim == nullptr || *claim == "") {
    return values;
  }
  for (const JsonValue& value : claim->is_array() ? claim->get_array() : JsonArray(1, *claim)) {
    if (!value.is_string() || ViewOf(value).empty() || !IsTenantValue(ViewOf(value))) {
      return std::nullopt;
    }
    values.emplace_back(ViewOf(value));
  }
  return values.empty() ? std::nullopt : std::optional(std::move(values));
}

}  // namespace

bool IsTenantValue(std::string_view text) {
  return text.size() <= kMaxValueBytes && std::ranges::all_of(text, [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                  c == '.' || c == '_' || c == '-';
         });
}

std::optional<std::string_view> SingleHeader(const Request& request, std::string_view name) {
  std::optional<std::string_view> found;
  for (const HeaderField& field : request.headers()) {
    if (!EqualsIgnoreCase(field.name, name)) {
      continue;
    }
    if (found.has_value()) {
      return std::nullopt;
    }
    found = engine::Trim(field.value);
  }
  return found.value_or(std::string_view());
}

bool NamesTenant(const Request& request, const TenantOptions& options) {
  const auto names = [&options](const HeaderField& field) {
    return EqualsIgnoreCase(field.name, options.system_header) ||
           std::ranges::any_of(options.dimensions, [&field](const TenantDimension& dimension) {
             return EqualsIgnoreCase(field.name, dimension.header);
           });
  };
  return std::ranges::any_of(request.headers(), names);
}

std::variant<RequestTenant, std::string> ResolveTenant(const Request& request,
                                                       const TenantOptions& options,
                                                       const TrustedProxies& trusted,
                                                       bool may_be_partial) {
  if (!options.enabled) {
    return RequestTenant{};
  }
  if (!trusted.Trust(request.remote_address())) {
    return "tenant headers are accepted only from the gateway, and this request did not come "
           "through it";
  }
  const auto system = SingleHeader(request, options.system_header);
  if (!GUARD("tenant.single-header", system.has_value())) {
    return Doubled(options.system_header);
  }
  if (system && EqualsIgnoreCase(*system, "true")) {
    return RequestTenant{projections::TenantScope::All(), true};
  }
  projections::Tenancy dims;
  for (const TenantDimension& dimension : options.dimensions) {
    const auto value = SingleHeader(request, dimension.header);
    if (!value) {
      return Doubled(dimension.header);
    }
    if (!GUARD("tenant.value", IsTenantValue(*value))) {
      return absl::StrFormat("the header %s must have 1 to %d letters, digits, '.', '_' and '-'",
                             dimension.header, kMaxValueBytes);
    }
    if (!value->empty()) {
      dims.emplace(dimension.key, *value);
    } else if (!GUARD("tenant.required", !dimension.required || may_be_partial)) {
      if (dimension.header.empty()) {
        return absl::StrFormat("a token with the claim %s is required", dimension.claim_name());
      }
      return absl::StrFormat("the header %s is required", dimension.header);
    }
  }
  if (dims.empty()) {
    return "no header names a tenant";
  }
  return RequestTenant{projections::TenantScope::Of(std::move(dims)), false};
}

std::variant<RequestTenant, std::string> ResolveTenantClaims(const JsonObject& claims,
                                                             const TenantOptions& options) {
  if (EqualsIgnoreCase(TextIn(claims, kSystemClaim), "true")) {
    return RequestTenant{projections::TenantScope::All(), true};
  }
  std::vector<projections::TenantScope::Part> parts(1);
  for (const TenantDimension& dimension : options.dimensions) {
    const std::string& name = dimension.claim_name();
    const auto values = TenantValuesIn(Present(claims, name));
    // Skipping an optional claim of the wrong type would widen what the caller sees.
    if (!GUARD("tenant.claim-value", values.has_value())) {
      return absl::StrFormat(
          "the claim %s must be a string of 1 to %d letters, digits, '.', '_' and '-', or a list "
          "of such strings",
          name, kMaxValueBytes);
    }
    if (!values || values->empty()) {
      if (!GUARD("tenant.claim-required", !dimension.required)) {
        return absl::StrFormat("the claim %s is required", name);
      }
      continue;
    }
    // Two lists do not say which of their values belong together.
    if (GUARD_AGAINST("tenant.one-list", values->size() > 1 && parts.size() > 1) ||
        values->size() > kMaxClaimedTenants) {
      return absl::StrFormat("only one claim may list several tenants, and at most %d",
                             kMaxClaimedTenants);
    }
    for (const auto& part : std::exchange(parts, {})) {
      for (const std::string& value : *values) {
        parts.emplace_back(part).dims.emplace(dimension.key, value);
      }
    }
  }
  if (parts.front().dims.empty()) {
    return "no claim names a tenant";
  }
  return RequestTenant{projections::TenantScope::UnionOf(std::move(parts)), false};
}

}  // namespace api
