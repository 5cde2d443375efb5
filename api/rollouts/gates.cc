#include "api/rollouts/gates.h"

#include <algorithm>
#include <filesystem>

#include <absl/strings/str_format.h>

#include "api/policy/bounds.h"
#include "api/text_file.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::rollouts {
namespace {

using policy::ListAt;
using policy::NumberAt;
using policy::TextAt;
using policy::ValueAt;

absl::StatusOr<JsonValue> ReadScorecard(const std::string& directory, const std::string& file) {
  namespace fs = std::filesystem;
  const fs::path path = fs::path(directory) / file;
  std::error_code error;
  if (!fs::is_regular_file(path, error)) {
    return absl::NotFoundError(file + " is missing");
  }
  const fs::path relative = fs::relative(path, directory, error);
  if (!GUARD("rollout.scorecard-inside", !error && !relative.native().starts_with("../"))) {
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
    if (TextAt(comparison, "verdict") == "worse" || (has_limit && delta < -limit)) {
      return {"scorecard", GateStatus::kFail,
              absl::StrFormat("%s is worse than %s (delta %g)", name, TextAt(comparison, "control"),
                              delta)};
    }
    has_delta = has_delta || ValueAt(comparison, "delta").is_number();
  }
  if (gate.status == GateStatus::kPass && has_limit && !has_delta) {
    return {"scorecard", GateStatus::kPending,
            "the file has no comparison with a delta for " + name};
  }
  return gate;
}

// A guardrail of the step replaces the experiment's guardrail of the same metric.
void AddGuardrailGates(const Rollout& rollout, std::vector<StepGate>& gates) {
  const JsonValue& step = rollout.step(rollout.live);
  JsonArray guardrails = ListAt(step, "gates.guardrails");
  if (rollout.experiment != nullptr && !IsRingWide(step)) {
    const JsonArray& inherited = ListAt(rollout.experiment->json, "metrics.guardrails");
    guardrails.insert(guardrails.begin(), inherited.begin(), inherited.end());
  }
  policy::NameIndex positions;
  for (const JsonValue& guardrail : guardrails) {
    const std::string metric = TextAt(guardrail, "metric");
    if (metric.starts_with("halo.eval.") && TextAt(step, "strategy") != "dark-launch") {
      continue;
    }
    if (positions.emplace(metric, gates.size()).second) {
      gates.emplace_back();
    }
    gates[positions[metric]] = {"guardrail:" + metric, GateStatus::kUnknown,
                                absl::StrFormat("allows %g%% regression; no metrics are available",
                                                100 * NumberAt(guardrail, "maxRegression"))};
  }
}

}  // namespace

std::string_view GateStatusName(GateStatus status) {
  constexpr std::string_view kNames[] = {"pass", "pending", "unknown", "fail"};
  return kNames[static_cast<int>(status)];
}

std::vector<StepGate> GatesOf(const Rollout& rollout, const std::string& directory) {
  const JsonValue& step = rollout.step(rollout.live);
  std::vector<StepGate> gates;
  if (step.is_null() || rollout.has_ended()) {
    return gates;
  }
  if (const std::string bake = TextAt(step, "bake");
      policy::ParseBake(bake) != engine::Duration(0)) {
    gates.push_back(
        {"bake", GateStatus::kUnknown, "needs " + bake + "; the step's start is not recorded"});
  }
  if (const double samples = NumberAt(step, "minSamples"); samples > 0) {
    gates.push_back({"samples", GateStatus::kUnknown,
                     absl::StrFormat("needs %.0f in each arm; no metrics are available", samples)});
  }
  AddGuardrailGates(rollout, gates);
  if (const JsonValue& rule = ValueAt(step, "gates.scorecard"); rule.is_object()) {
    gates.push_back(ScorecardGate(rule, directory));
  }
  if (policy::FlagAt(step, "gates.approval")) {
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

NextAction DecideNext(const Rollout& rollout, const std::vector<StepGate>& gates) {
  const JsonValue& step = rollout.step(rollout.live);
  if (rollout.status != "active") {
    return {"none", "the rollout is not active"};
  }
  if (step.is_null()) {
    return {"advance", "the rollout has not started"};
  }
  if (const StepGate* failed = FailedGate(gates)) {
    return {policy::TextOr(step, "onFailure", "rollback"),
            absl::StrFormat("gate %s failed: %s", failed->name, failed->detail)};
  }
  if (!GUARD("rollout.unknown-holds", GatesNotPassed(gates).empty())) {
    return {"hold", "not every gate has passed"};
  }
  if (!IsRingWide(step)) {
    return {"hold", "the experiment's primary metric is unknown"};
  }
  return {rollout.live + 1 == rollout.step_count() ? "complete" : "advance",
          "all gates have passed"};
}

}  // namespace api::rollouts
