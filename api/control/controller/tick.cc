#include "api/control/controller/tick.h"

#include "engine/base/status_macros.h"

namespace api::controller {

absl::StatusOr<std::optional<projections::Killed>> Tick::KillOf(
    const std::string& experiment) const {
  if (setup.kill_switch == KillSwitch::kNotConfigured) {
    return std::nullopt;
  }
  ASSIGN_OR_RETURN(const auto* list, engine::ImageIn<projections::KillList>(records.view()));
  const projections::Killed* killed = list->Find(experiment);
  return killed == nullptr ? std::nullopt : std::optional(*killed);
}

absl::StatusOr<std::optional<engine::Timestamp>> Tick::StartOfRun(
    const std::string& experiment) const {
  const auto run = runs.find(experiment);
  if (run == runs.end()) {
    return absl::UnavailableError("the start of the experiment's run is not recorded");
  }
  return run->second.since;
}

absl::StatusOr<evidence::Report> Tick::Evaluate(const evidence::Plan& plan) const {
  if (limit.deadline.HasPassed()) {
    return absl::DeadlineExceededError("the tick had no time left to read the evidence");
  }
  return evidence::Evaluate(plan, *setup.evidence, setup.clock->Now(),
                            {limit.deadline, [this] { return records.leads(); }});
}

}  // namespace api::controller
