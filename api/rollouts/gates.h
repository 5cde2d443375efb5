// The gates that a rollout's live step must pass. Thread-safe.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/rollouts/rollout.h"

namespace api::rollouts {

// A gate is unknown if there is no evidence to evaluate it with.
enum class GateStatus { kPass, kPending, kUnknown, kFail };
std::string_view GateStatusName(GateStatus status);

struct StepGate {
  std::string name;  // `bake`, `samples`, `guardrail:METRIC`, `scorecard` or `approval`.
  GateStatus status = GateStatus::kUnknown;
  std::string detail;
};

// Evaluates the gates with what the policy `directory` holds. Those that need metrics or the time
// at which the step began are unknown. Blocks while it reads the scorecard.
std::vector<StepGate> GatesOf(const Rollout& rollout, const std::string& directory);

JsonArray GatesJson(const std::vector<StepGate>& gates);
policy::Names GatesNotPassed(const std::vector<StepGate>& gates);
// Returns the first gate that has failed, or null.
const StepGate* FailedGate(const std::vector<StepGate>& gates);

struct NextAction {
  std::string action;  // `none`, `hold`, `advance`, `complete`, `rollback` or `pause`.
  std::string reason;
};
NextAction DecideNext(const Rollout& rollout, const std::vector<StepGate>& gates);

}  // namespace api::rollouts
