// Turns evidence into a verdict (docs/control-plane/experiments.md). Thread-safe.

#pragma once

#include "api/policy/evidence/report.h"
#include "api/policy/evidence/source.h"
#include "api/policy/policy.h"

namespace api::evidence {

struct Goal {
  std::string metric;
  std::string direction = {};  // `increase` or `decrease`.
  double max_regression = 0;
};
// Reads a primary metric or a guardrail of a policy document.
Goal GoalOf(const JsonValue& json);
// Fails with kFailedPrecondition for an unknown direction.
absl::StatusOr<bool> IsMoreBetter(const Goal& goal);

// A limit of 0 is no limit.
struct Expiry {
  double max_days = 0;
  double max_spend_usd = 0;
};

// A Plan says what is compared, and by which rules.
struct Plan {
  std::string experiment;
  std::string control;
  std::string treatment;
  Goal primary;
  std::vector<Goal> guardrails = {};
  std::string method = {};
  double alpha = 0;
  double min_samples = 0;
  std::optional<Expiry> expiry = {};
  // If it is set, a guardrail can fail with this many samples, although it needs more to pass.
  std::optional<double> min_samples_to_fail = {};
  std::optional<engine::Timestamp> since = {};  // Earlier rows do not count.
  // `maxDays` counts from here. Only an analysis without a recorded run leaves it empty, and then
  // the oldest row stands in.
  std::optional<engine::Timestamp> started_at = {};
};

// `step` is an entry of a rollout's `steps`. Its guardrails replace the experiment's of the same
// metric, and its others are added. Eval metrics count only in a dark launch.
std::vector<Goal> GuardrailsOfStep(const policy::Experiment* experiment, const JsonValue& step);

// Both fail with kFailedPrecondition unless there are one control and one other variant.
absl::StatusOr<Plan> PlanOf(const policy::Experiment& experiment);
// The plan has the step's guardrails and `minSamples`, and never expires. A guardrail can already
// fail at the experiment's `minSamples`.
absl::StatusOr<Plan> PlanOfStep(const policy::Experiment& experiment, const JsonValue& step);

// Blocks on `source` and fails as it does. Fails with kFailedPrecondition for an unknown method or
// direction. Errors do not name the experiment.
absl::StatusOr<Report> Evaluate(const Plan& plan, Source& source, engine::Timestamp now,
                                const CallLimits& limits = {});

}  // namespace api::evidence
