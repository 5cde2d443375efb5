#include "api/policy/rollouts/gates.h"

#include <algorithm>
#include <filesystem>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/policy/bounds.h"
#include "api/policy/unenforced.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::rollouts {
namespace {

absl::StatusOr<JsonValue> ReadScorecard(const std::string& directory, const std::string& file) {
  namespace fs = std::filesystem;
  const fs::path path = fs::path(directory) / file;
  std::error_code error;
  if (!fs::is_regular_file(path, error)) {
    return absl::NotFoundError(file + " is missing");
  }
  const fs::path relative = fs::relative(path, directory, error);
  if (GUARD_AGAINST("rollout.scorecard-inside", error || relative.native().starts_with("../"))) {
    return absl::NotFoundError(file + " is outside the policy directory");
  }
  if (fs::file_size(path, error) > policy::kMaxFileBytes) {
    return absl::ResourceExhaustedError(absl::StrFormat("%s has more than %d MiB", file,
                                                        policy::kMaxFileBytes / policy::kMebibyte));
  }
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  JsonParse parsed = ParseJson(text, JsonNumbers::kNearest, /*allow_nul=*/true);
  if (!parsed.ok()) {
    return absl::DataLossError(file + " is not valid JSON");
  }
  return *std::move(parsed.value);
}

// Halos' evaluations write a decision of their own into a comparison. A step with a margin judges
// the pass rate itself, so the decision that leaves the pass rate out counts for it.
std::string DecisionOfEvaluation(const JsonValue& comparison, const JsonValue& rule) {
  const std::string whole = TextAt(comparison, "gate.verdict");
  return ValueAt(rule, "nonInferiorityMargin").is_null()
             ? whole
             : TextOr(comparison, "gate.verdictExPassRate", whole);
}

StepGate ScorecardGate(const JsonValue& rule, const std::string& directory) {
  const absl::StatusOr<JsonValue> card = ReadScorecard(directory, TextAt(rule, "file"));
  if (!card.ok()) {
    return {"scorecard", GateStatus::kPending, engine::MessageOf(card.status())};
  }
  const std::string name = TextAt(rule, "variant");
  const JsonArray& variants = ListAt(*card, "variants");
  const auto* variant = std::ranges::find_if(
      variants, [&name](const JsonValue& entry) { return TextAt(entry, "name") == name; });
  if (variant == variants.end() || !ValueAt(*variant, "pass1").is_number()) {
    return {"scorecard", GateStatus::kPending, "the file has no number in pass1 of " + name};
  }
  const double pass1 = NumberAt(*variant, "pass1");
  const double least = NumberAt(rule, "minPass1");
  StepGate gate{"scorecard", pass1 < least ? GateStatus::kFail : GateStatus::kPass,
                absl::StrFormat("%s has pass1 %g and needs %g", name, pass1, least)};
  const bool has_limit = ValueAt(rule, "maxRegression").is_number();
  const double limit = NumberAt(rule, "maxRegression");
  bool has_delta = false;
  for (const JsonValue& comparison : ListAt(*card, "comparisons")) {
    if (TextAt(comparison, "variant") != name) {
      continue;
    }
    const double delta = NumberAt(comparison, "delta");
    const std::string decision = DecisionOfEvaluation(comparison, rule);
    if (decision == "block") {
      return {"scorecard", GateStatus::kFail, "the evaluation's own gate blocks " + name};
    }
    if (decision == "hold" && gate.status == GateStatus::kPass) {
      gate = {"scorecard", GateStatus::kPending, "the evaluation's own gate holds " + name};
    }
    if (TextAt(comparison, "verdict") == "worse" || (has_limit && delta < -limit)) {
      return {"scorecard", GateStatus::kFail,
              absl::StrFormat("%s is worse than %s (delta %g)", name, TextAt(comparison, "control"),
                              delta)};
    }
    // Halos takes a missing limit as 0, but a rollback must not rest on that guess.
    if (!has_limit && delta < 0 && gate.status == GateStatus::kPass &&
        ValueAt(rule, "nonInferiorityMargin").is_null()) {
      gate = {"scorecard", GateStatus::kPending,
              absl::StrFormat("%s has delta %g, and the step has no maxRegression", name, delta)};
    }
    has_delta = has_delta || ValueAt(comparison, "delta").is_number();
  }
  if (gate.status == GateStatus::kPass && has_limit && !has_delta) {
    return {"scorecard", GateStatus::kPending,
            "the file has no comparison with a delta for " + name};
  }
  return gate;
}

GateStatus PassIf(bool passes) {
  return passes ? GateStatus::kPass : GateStatus::kPending;
}

StepGate BakeGate(const std::string& bake, const StepEvidence& known) {
  const auto time = policy::ParseBake(bake);
  if (!time) {
    return {"bake", GateStatus::kUnknown, bake + " is not a duration"};
  }
  if (!known.entered_at) {
    return {"bake", GateStatus::kUnknown, "needs " + bake + "; the step's start is not recorded"};
  }
  const engine::Timestamp end{known.entered_at->micros + *time / std::chrono::microseconds(1)};
  if (known.stopped_at && *known.stopped_at < end) {
    return {"bake", GateStatus::kPending, "needs " + bake + "; the treatment has no traffic"};
  }
  constexpr std::int64_t kSecond = 1'000'000;
  return {"bake", PassIf(GUARD("rollout.bake", known.now >= end)),
          absl::StrFormat("needs %s, until %s", bake,
                          engine::FormatTimestamp({end.micros / kSecond * kSecond}))};
}

StepGate SamplesGate(double needed, const evidence::Report& report) {
  const auto fewest = static_cast<double>(std::min(report.n_control, report.n_treatment));
  return {"samples", PassIf(GUARD("rollout.samples", fewest >= needed)),
          absl::StrFormat("needs %.0f in each arm; they have %d and %d", needed, report.n_control,
                          report.n_treatment)};
}

StepGate GuardrailGate(const evidence::Goal& goal, const evidence::Report& report) {
  StepGate gate{"guardrail:" + goal.metric, GateStatus::kUnknown,
                absl::StrFormat("allows %g%% regression; ", 100 * goal.max_regression)};
  const auto found =
      std::ranges::find(report.guardrails, goal.metric, &evidence::GuardrailReport::metric);
  if (found == report.guardrails.end()) {
    gate.detail += "it was not tested";
    return gate;
  }
  const evidence::GuardrailResult& result = found->result;
  gate.source = found->source;
  gate.status = result.status == evidence::kFail ? GateStatus::kFail
                                                 : PassIf(result.status == evidence::kPass);
  if (gate.source.empty()) {
    gate.detail += "there are no samples yet";
  } else if (result.is_absolute) {
    gate.detail = absl::StrFormat("allows no regression from 0; it is %.4g (%.4g to %.4g)",
                                  result.regression, result.lower, result.upper);
  } else {
    gate.detail += absl::StrFormat("it is %.1f%% (%.1f%% to %.1f%%)", 100 * result.regression,
                                   100 * result.lower, 100 * result.upper);
  }
  return gate;
}

void AddMetricGates(const Rollout& rollout, const std::optional<evidence::Report>& report,
                    std::vector<StepGate>& gates) {
  const JsonValue& step = rollout.step(rollout.live);
  const char* why_unknown =
      IsRingWide(step) ? "a whole ring has no control to compare with" : "no metrics are available";
  if (const double needed = NumberAt(step, "minSamples"); needed > 0) {
    gates.push_back(
        report ? SamplesGate(needed, *report)
               : StepGate{"samples", GateStatus::kUnknown,
                          absl::StrFormat("needs %.0f in each arm; %s", needed, why_unknown)});
  }
  for (const evidence::Goal& goal :
       evidence::GuardrailsOfStep(IsRingWide(step) ? nullptr : rollout.experiment, step)) {
    gates.push_back(report ? GuardrailGate(goal, *report)
                           : StepGate{"guardrail:" + goal.metric, GateStatus::kUnknown,
                                      absl::StrFormat("allows %g%% regression; %s",
                                                      100 * goal.max_regression, why_unknown)});
  }
  if (report && GUARD_AGAINST("rollout.primary", report->IsPrimaryWorse())) {
    gates.push_back({"primary", GateStatus::kFail, report->reason, report->source});
  }
}

}  // namespace

std::string_view GateStatusName(GateStatus status) {
  constexpr std::string_view kNames[] = {"pass", "pending", "unknown", "fail"};
  return kNames[static_cast<int>(status)];
}

absl::StatusOr<std::optional<evidence::Plan>> PlanOfLiveStep(const Rollout& rollout,
                                                             const StepEvidence& known) {
  const JsonValue& step = rollout.step(rollout.live);
  if (step.is_null() || rollout.has_ended() || IsRingWide(step)) {
    return std::nullopt;
  }
  if (rollout.experiment == nullptr) {
    return absl::FailedPreconditionError("the step " + TextAt(step, "name") +
                                         " needs an experiment of the policy");
  }
  ASSIGN_OR_RETURN(evidence::Plan plan, evidence::PlanOfStep(*rollout.experiment, step));
  plan.since = known.since;
  return plan;
}

std::vector<StepGate> GatesOf(const Rollout& rollout, const std::string& directory,
                              const StepEvidence& known) {
  const JsonValue& step = rollout.step(rollout.live);
  std::vector<StepGate> gates;
  if (step.is_null() || rollout.has_ended()) {
    return gates;
  }
  if (const std::string bake = TextAt(step, "bake");
      policy::ParseBake(bake) != engine::Duration(0)) {
    gates.push_back(BakeGate(bake, known));
  }
  AddMetricGates(rollout, known.report, gates);
  if (const JsonValue& rule = ValueAt(step, "gates.scorecard"); rule.is_object()) {
    gates.push_back(ScorecardGate(rule, directory));
  }
  for (const std::string& name : policy::UnjudgedGates(step)) {
    gates.push_back({name, GateStatus::kUnknown, "Halo cannot judge it, so a person must"});
  }
  if (FlagAt(step, "gates.approval")) {
    gates.push_back({"approval", GateStatus::kPending, "a person approves by merging the advance"});
  }
  return gates;
}

JsonArray GatesJson(const std::vector<StepGate>& gates) {
  JsonArray list;
  for (const StepGate& gate : gates) {
    list.push_back(JsonObject{
        {"name", gate.name}, {"status", GateStatusName(gate.status)}, {"detail", gate.detail}});
  }
  return list;
}

policy::Names GatesNotPassed(const std::vector<StepGate>& gates) {
  policy::Names names;
  for (const StepGate& gate : gates) {
    if (gate.status != GateStatus::kPass) {
      names.push_back(gate.name);
    }
  }
  return names;
}

const StepGate* FailedGate(const std::vector<StepGate>& gates) {
  const auto failed = std::ranges::find(gates, GateStatus::kFail, &StepGate::status);
  return failed == gates.end() ? nullptr : &*failed;
}

NextAction DecideNext(const Rollout& rollout, const std::vector<StepGate>& gates,
                      const StepEvidence& known) {
  const JsonValue& step = rollout.step(rollout.live);
  if (rollout.status != "active") {
    return {"none", "the rollout is not active"};
  }
  if (step.is_null()) {
    return {"advance", "the rollout has not started"};
  }
  if (const StepGate* failed = FailedGate(gates)) {
    return {TextAt(step, "onFailure") == "pause" ? "pause" : "rollback",
            absl::StrFormat("gate %s failed: %s", failed->name, failed->detail)};
  }
  // The advance would set it to `running`, against a person's decision.
  const std::string status = rollout.experiment == nullptr ? "" : rollout.experiment->status;
  if (!GUARD("rollout.stopped-experiment",
             IsRingWide(step) || (status != "paused" && status != "concluded"))) {
    return {"hold", "the experiment is " + status};
  }
  policy::Names open = GatesNotPassed(gates);
  const bool needs_approval = std::erase(open, "approval") > 0;
  if (!GUARD("rollout.unknown-holds", open.empty())) {
    return {"hold", "not every gate has passed"};
  }
  if (!GUARD("rollout.needs-report", IsRingWide(step) || known.report)) {
    return {"hold", "the experiment's primary metric is unknown"};
  }
  if (GUARD_AGAINST("rollout.approval", needs_approval)) {
    return {"hold",
            absl::StrFormat("step %s waits for approval: run `halo rollout advance %s` and merge "
                            "its pull request",
                            TextAt(step, "name"), rollout.name),
            true};
  }
  return {rollout.live + 1 == rollout.step_count() ? "complete" : "advance",
          "all gates have passed"};
}

JsonObject DecisionJson(const NextAction& next, const std::vector<StepGate>& gates,
                        const StepEvidence& known) {
  JsonObject decision{
      {"action", next.action}, {"reason", next.reason}, {"gates", GatesJson(gates)}};
  if (known.report) {
    decision["report"] = known.report->ToJson();
  }
  return decision;
}

}  // namespace api::rollouts
