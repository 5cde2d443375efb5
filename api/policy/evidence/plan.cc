// Reads plans from the documents of a policy.

#include "api/policy/evidence/evaluate.h"
#include "api/policy/evidence/queries.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::evidence {

Goal GoalOf(const JsonValue& json) {
  return {TextAt(json, "metric"), TextAt(json, "direction"), NumberAt(json, "maxRegression")};
}

absl::StatusOr<Plan> PlanOf(const policy::Experiment& experiment) {
  const std::vector<policy::Variant>& variants = experiment.variants;
  if (!GUARD("evidence.two-variants", variants.size() == 2) ||
      variants[0].control == variants[1].control || variants[0].name == variants[1].name) {
    return absl::FailedPreconditionError(
        "a verdict needs exactly two variants, one of which is the control");
  }
  const JsonValue& stopping = ValueAt(experiment.json, "stopping");
  Plan plan{.experiment = experiment.name,
            .control = variants[variants[0].control ? 0 : 1].name,
            .treatment = variants[variants[0].control ? 1 : 0].name,
            .primary = GoalOf(ValueAt(experiment.json, "metrics.primary")),
            .method = TextAt(stopping, "method"),
            .alpha = NumberAt(stopping, "alpha"),
            .min_samples = NumberAt(stopping, "minSamples"),
            .expiry = Expiry{NumberAt(stopping, "maxDays"), NumberAt(stopping, "maxSpendUSD")}};
  for (const JsonValue& guardrail : ListAt(experiment.json, "metrics.guardrails")) {
    plan.guardrails.push_back(GoalOf(guardrail));
  }
  return plan;
}

std::vector<Goal> GuardrailsOfStep(const policy::Experiment* experiment, const JsonValue& step) {
  JsonArray all = ListAt(step, "gates.guardrails");
  if (experiment != nullptr) {
    const JsonArray& inherited = ListAt(experiment->json, "metrics.guardrails");
    all.insert(all.begin(), inherited.begin(), inherited.end());
  }
  std::vector<Goal> goals;
  policy::NameIndex places;
  for (const JsonValue& guardrail : all) {
    const Goal goal = GoalOf(guardrail);
    // Only a dark launch produces the pairs that eval metrics are measured on.
    if (IsEvalMetric(goal.metric) && TextAt(step, "strategy") != "dark-launch") {
      continue;
    }
    if (places.emplace(goal.metric, goals.size()).second) {
      goals.emplace_back();
    }
    goals[places[goal.metric]] = goal;
  }
  return goals;
}

absl::StatusOr<Plan> PlanOfStep(const policy::Experiment& experiment, const JsonValue& step) {
  ASSIGN_OR_RETURN(Plan plan, PlanOf(experiment));
  plan.guardrails = GuardrailsOfStep(&experiment, step);
  plan.min_samples_to_fail = plan.min_samples;
  plan.min_samples = NumberAt(step, "minSamples");
  plan.expiry.reset();
  return plan;
}

}  // namespace api::evidence
