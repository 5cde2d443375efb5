#include "api/cli/core/grants.h"

#include "api/common/json_path.h"

namespace api::cli {

projections::Tenancy TenancyAt(const JsonValue& value, std::string_view path) {
  projections::Tenancy tenancy;
  for (const auto& dimension : MapAt(value, path)) {
    tenancy.emplace(dimension.key(), TextAt(dimension.value(), ""));
  }
  return tenancy;
}

Grant GrantIn(const JsonValue& value) {
  const std::vector<std::string> kinds = NamesAt(value, "kinds");
  return {TextAt(value, "role"), TenancyAt(value, "tenant"),
          projections::KindSet(kinds.begin(), kinds.end()), TextAt(value, "adapter")};
}

std::vector<Grant> GrantsOfCaller(const JsonValue& me) {
  std::vector<Grant> grants;
  for (const JsonValue& grant : ListAt(me, "grants")) {
    grants.push_back(GrantIn(grant));
  }
  return grants;
}

TenantOptions TenantOptionsIn(const JsonValue& me) {
  TenantOptions options;
  for (const JsonValue& one : ListAt(me, "tenantDimensions")) {
    options.enabled = true;
    options.dimensions.push_back(
        {TextAt(one, "header"), TextAt(one, "key"), FlagAt(one, "required")});
  }
  return options;
}

}  // namespace api::cli
