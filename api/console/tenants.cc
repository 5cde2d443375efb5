// GET /api/v1/tenants: the tenants among which a caller can choose.

#include "api/access/authorization.h"
#include "api/common/json_fields.h"
#include "api/console/handlers.h"
#include "engine/base/guard.h"
#include "projections/resources/candidates.h"

namespace api {

absl::Status WriteTenants(const ConsoleCall& call, JsonWriter& json) {
  constexpr std::size_t kMaxListed = 1000;
  ASSIGN_OR_RETURN(const auto* resources, engine::ImageIn<projections::ResourcesImage>(call.view));
  const projections::TenantScope& scope = call.admitted.caller.tenant;
  std::map<projections::Tenancy, std::size_t> totals;
  for (const projections::TenantScope::Part& part : scope.parts()) {
    totals.emplace(part.dims, 0);
  }
  // An entry without a tenant covers all, and would hide a team that has lost its resources.
  std::set<projections::Tenancy> of_teams;
  if (scope.is_all() && call.admitted.caller.May(Access::kRead)) {
    for (const policy::Team& team : call.policy.identity.teams) {
      if (!team.grant.tenant.empty()) {
        of_teams.insert(team.grant.tenant);
        totals.emplace(team.grant.tenant, 0);
      }
    }
  }
  for (const projections::ResourceEntry* resource : ResourcesSeenBy(scope, *resources)) {
    ++totals[projections::TenancyOf(resource->table())];
  }
  std::erase_if(totals, [&call](const auto& one) {
    return one.first.empty() ||
           !CheckDimensions(one.first, call.host.authenticator.options().tenant).ok();
  });
  const projections::TenantCap& cap = call.host.tenant_cap;
  const auto bytes = cap.BytesOfAll(*resources);
  if (cap.max_bytes > 0) {
    json.Key("maxBytes").Uint(cap.max_bytes);
  }
  json.Key("complete").Bool(totals.size() <= kMaxListed).Key("tenants").BeginArray();
  std::size_t listed = 0;
  for (auto one = totals.begin(); one != totals.end() && listed < kMaxListed; ++one, ++listed) {
    json.BeginObject().Key("tenancy").Value(JsonObjectOf(one->first));
    json.Key("total").Uint(one->second);
    // The sum would tell a member of one part of the tenant about the others.
    const projections::Tenancy whole = cap.TenantOf(one->first);
    const auto stored = bytes.find(whole);
    if (stored != bytes.end() &&
        GUARD("cap.own-bytes", std::ranges::any_of(scope.parts(), [&whole](const auto& part) {
                return part.Includes({whole, {}, false});
              }))) {
      json.Key("storedBytes").Uint(stored->second);
    }
    if (!of_teams.empty()) {
      json.Key("hasTeam").Bool(std::ranges::any_of(
          of_teams, [&one](const auto& team) { return std::ranges::includes(one->first, team); }));
    }
    json.EndObject();
  }
  json.EndArray();
  return absl::OkStatus();
}

}  // namespace api
