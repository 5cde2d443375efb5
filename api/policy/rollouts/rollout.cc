#include "api/policy/rollouts/rollout.h"

#include <absl/strings/str_format.h>

namespace api::rollouts {

int Rollout::step_count() const {
  return static_cast<int>(ListAt(json, "steps").size());
}

const JsonValue& Rollout::step(int index) const {
  static const JsonValue none;
  return index < 0 || index >= step_count()
             ? none
             : ListAt(json, "steps")[static_cast<std::size_t>(index)];
}

absl::StatusOr<Rollout> ReadRollout(const policy::Policy& policy, const std::string& name) {
  const policy::Document* document = policy.FindRollout(name);
  if (document == nullptr) {
    return absl::NotFoundError("the policy has no rollout " + name);
  }
  const auto* experiment = policy.FindExperiment(TextAt(document->json, "experiment"));
  Rollout rollout{
      .policy = policy,
      .name = document->name,
      .json = document->json,
      .experiment = experiment,
      .status = TextOr(document->json, "status", "draft"),
      .is_experiment_running = experiment != nullptr && experiment->status == "running"};
  policy::NameIndex steps;
  for (int i = 0; i < rollout.step_count(); ++i) {
    const std::string step = TextAt(rollout.step(i), "name");
    if (step.empty() || !steps.emplace(step, i).second) {
      return absl::FailedPreconditionError(
          absl::StrFormat("rollout %s: steps[%d] needs a name of its own", name, i));
    }
  }
  if (const std::string live = TextAt(rollout.json, "step"); steps.contains(live)) {
    rollout.live = static_cast<int>(steps[live]);
  } else if (!live.empty()) {
    return absl::FailedPreconditionError(absl::StrFormat("rollout %s has no step %s", name, live));
  }
  return rollout;
}

bool IsRingWide(const JsonValue& step) {
  const std::string strategy = TextAt(step, "strategy");
  return strategy == "progressive" || strategy == "blue-green";
}

}  // namespace api::rollouts
