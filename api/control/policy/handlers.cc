#include "api/control/policy/handlers.h"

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

namespace api {

absl::StatusOr<policy::Names> GroupsInQuery(const Request& request, Provisioning provisioning,
                                            const engine::View& view) {
  const std::vector<std::string_view> values = request.QueryAll("groups");
  policy::Names groups = TypedGroups({values.begin(), values.end()});
  if (const auto user = QueryValue(request, "user"); user && groups.empty()) {
    RETURN_IF_ERROR(provisioning.Admits(view, *user, &groups).status());
  }
  return groups;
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
  const std::string_view user = QueryValue(call.request, "user").value_or("");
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
    WriteAssignment(call.policy, user, call.groups, json,
                    NearMisses(call.policy, user, call.groups));
  } else {
    // Hashes take an id as it is spelled, so only the caller's own spelling gives the true ring.
    WriteAssignment(call.policy, call.caller.actor, call.caller.groups, json);
  }
  return response;
}

}  // namespace api
