// Shows rollouts with the controller's state.

#include "api/control/policy/completion_tasks.h"
#include "api/control/policy/handlers.h"
#include "api/http/problem.h"
#include "api/policy/rollouts/moves.h"
#include "api/policy/rollouts/state.h"
#include "api/policy/rollouts/timeline.h"
#include "api/policy/views.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

absl::StatusOr<std::string> EncodedState(const PolicyCall& call, const std::string& rollout) {
  ASSIGN_OR_RETURN(const auto state, rollouts::State::In(*call.view.ptr(), rollout));
  return state.history.empty() ? "" : state.Encode();
}

}  // namespace

JsonArray TasksOnCompletion(const policy::Policy& policy, const std::string& rollout) {
  auto last = rollouts::ReadRollout(policy, rollout);
  if (!last.ok()) {
    return {};
  }
  last->live = last->step_count() - 1;
  const auto completion = PlanMove(*last, rollouts::Verb::kAdvance);
  return completion.ok() ? JsonTexts(completion->manual) : JsonArray();
}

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
  // The object gets one more member before its closing brace.
  response.body.insert(
      response.body.size() - 1,
      ",\"manualOnComplete\":" + CanonicalJson(TasksOnCompletion(call.policy, rollout->name)));
  return response;
}

}  // namespace api
