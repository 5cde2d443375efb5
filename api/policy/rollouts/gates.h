// The gates that a rollout's live step must pass. Thread-safe.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/policy/evidence/evaluate.h"
#include "api/policy/rollouts/rollout.h"

namespace api::rollouts {

// A gate is unknown if there is no evidence to evaluate it with.
enum class GateStatus { kPass, kPending, kUnknown, kFail };
std::string_view GateStatusName(GateStatus status);

struct StepGate {
  // It is `bake`, `samples`, `guardrail:METRIC`, `primary`, `scorecard` or `approval`.
  std::string name;
  GateStatus status = GateStatus::kUnknown;
  std::string detail;
  std::string source = {};  // It names who measured a metric.
};

// What is known about the live step, apart from the policy.
struct StepEvidence {
  engine::Timestamp now = {};
  std::optional<engine::Timestamp> entered_at = {};  // The bake counts from then.
  std::optional<evidence::Report> report = {};
  std::optional<engine::Timestamp> stopped_at = {};  // The treatment has had no traffic since.
  std::optional<engine::Timestamp> since = {};       // Earlier rows do not count.
};

// Returns what to measure for the live step, or nothing if it has no control to compare with.
absl::StatusOr<std::optional<evidence::Plan>> PlanOfLiveStep(const Rollout& rollout,
                                                             const StepEvidence& known = {});

// Blocks while it reads the scorecard from the policy `directory`.
std::vector<StepGate> GatesOf(const Rollout& rollout, const std::string& directory,
                              const StepEvidence& known = {});

JsonArray GatesJson(const std::vector<StepGate>& gates);
policy::Names GatesNotPassed(const std::vector<StepGate>& gates);
// Returns the first gate that has failed, or null.
const StepGate* FailedGate(const std::vector<StepGate>& gates);

struct NextAction {
  std::string action;  // `none`, `hold`, `advance`, `complete`, `rollback` or `pause`.
  std::string reason;
  bool awaits_approval = false;  // The rollout holds for nothing else.
};
NextAction DecideNext(const Rollout& rollout, const std::vector<StepGate>& gates,
                      const StepEvidence& known = {});

// Returns the schema `RolloutDecision`.
JsonObject DecisionJson(const NextAction& next, const std::vector<StepGate>& gates = {},
                        const StepEvidence& known = {});

}  // namespace api::rollouts
