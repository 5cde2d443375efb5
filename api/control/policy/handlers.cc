#include "api/control/policy/handlers.h"

#include <algorithm>

#include "api/common/typed_groups.h"
#include "api/http/problem.h"
#include "api/identity/user_id.h"
#include "api/policy/harnesses.h"
#include "api/policy/spellings.h"
#include "api/policy/views.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"
#include "projections/devices/devices.h"

namespace api {

absl::StatusOr<AskedUser> UserInQuery(const Request& request, Provisioning provisioning,
                                      const engine::View& view) {
  const std::vector<std::string_view> values = request.QueryAll("groups");
  AskedUser user{std::string(QueryValue(request, "user").value_or("")),
                 TypedGroups({values.begin(), values.end()})};
  if (user.id.empty() || !user.groups.empty()) {
    return user;
  }
  if (values.empty()) {
    ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(view));
    const std::vector<const schemas::Device*> own = devices->OfUser(CanonicalUser(user.id));
    if (own.empty()) {
      // The directory has the groups that the user's first login will bring.
      provisioning.is_authoritative = true;
    } else {
      const schemas::Device* newest = std::ranges::max(own, {}, &schemas::Device::created_at);
      user = {newest->user()->str(), projections::TextsOf(*newest->groups())};
    }
  }
  RETURN_IF_ERROR(provisioning.CorrectGroups(view, user.id, user.groups));
  return user;
}

Response ListHarnesses(const Call& /*call*/) {
  Response response;
  JsonWriter json(response.body);
  json.BeginObject();
  for (const policy::Harness& harness : policy::Harnesses()) {
    WriteTexts(harness.name, harness.features, json);
  }
  json.EndObject();
  return response;
}

Response ShowPolicy(const PolicyCall& call) {
  Response response;
  JsonWriter json(response.body);
  WritePolicy(call.policy, engine::SystemClock().Now(), json);
  return response;
}

Response ShowAssignment(Authorizer& authorizer, const PolicyCall& call) {
  const std::string_view user = call.user.id;
  if (user.empty() || engine::CountCharacters(user) > 256) {
    return ControlError(400, "user required (<=256 chars)");
  }
  const bool may_read = call.caller.May(Access::kRead);
  if (!GUARD("whoami.self", may_read || CanonicalUser(user) == CanonicalUser(call.caller.actor))) {
    return authorizer.Check(Access::kRead, call.admitted).value().Recorded();
  }
  Response response;
  JsonWriter json(response.body);
  if (GUARD("whoami.own-groups", may_read)) {
    WriteAssignment(call.policy, user, call.user.groups, json,
                    NearMisses(call.policy, user, call.user.groups));
  } else {
    // Hashes take an id as it is spelled, so only the caller's own spelling gives the true ring.
    WriteAssignment(call.policy, call.caller.actor, call.caller.groups, json);
  }
  return response;
}

}  // namespace api
