// Shows rollouts with the controller's state.

#include "api/control/policy/handlers.h"
#include "api/http/problem.h"
#include "api/policy/rollouts/state.h"
#include "api/policy/views.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

absl::StatusOr<std::string> EncodedState(const PolicyCall& call, const std::string& rollout) {
  ASSIGN_OR_RETURN(const auto state, rollouts::State::In(*call.view.ptr(), rollout));
  return state.history.empty() ? "" : state.Encode();
}

}  // namespace

Response ListRollouts(const PolicyCall& call) {
  Response response;
  JsonWriter json(response.body);
  json.BeginArray();
  for (const policy::Document& rollout : call.policy.rollouts) {
    WriteRollout(call.policy, rollout, json, EncodedState(call, rollout.name));
  }
  json.EndArray();
  return response;
}

Response ShowRollout(const PolicyCall& call) {
  const auto* rollout = call.policy.FindRollout(call.request.PathParameter("name"));
  if (rollout == nullptr) {
    return ControlError(404, "rollout not found");
  }
  Response response;
  JsonWriter json(response.body);
  WriteRollout(call.policy, *rollout, json, EncodedState(call, rollout->name));
  return response;
}

}  // namespace api
