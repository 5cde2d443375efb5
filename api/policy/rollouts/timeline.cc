#include "api/policy/rollouts/timeline.h"

#include <algorithm>
#include <chrono>

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/policy/evidence/evaluate.h"
#include "api/policy/rollouts/rollout.h"
#include "api/policy/unenforced.h"
#include "api/policy/views.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// Keeps `sha256:` and twelve digits.
std::string ShortRelease(const JsonValue& rollout, std::string_view path) {
  return TextAt(rollout, path).substr(0, 19);
}

std::string DescribeChange(const JsonValue& rollout) {
  if (TextAt(rollout, "axis") == "traffic") {
    return absl::StrFormat("alias %s moves to the treatment of %s", TextAt(rollout, "change.alias"),
                           TextAt(rollout, "experiment"));
  }
  const std::string version = TextAt(rollout, "change.version");
  const std::string baseline = ShortRelease(rollout, "baseline.release");
  return absl::StrFormat("release %s%s%s", ShortRelease(rollout, "change.release"),
                         version.empty() ? "" : " (" + version + ")",
                         baseline.empty() ? "" : " replaces " + baseline);
}

// Returns what happens to the step's percentage of users. Empty if the step moves a whole ring.
std::string_view EffectOnShare(std::string_view strategy) {
  if (strategy == "canary") {
    return "get the treatment";
  }
  if (strategy == "holdout") {
    return "stay on control";
  }
  return strategy == "dark-launch" ? "are mirrored to the treatment" : "";
}

void WriteExposure(const JsonValue& rollout, const JsonValue& step,
                   std::string_view experiment_rings, JsonWriter& json) {
  const std::string_view effect = EffectOnShare(TextAt(step, "strategy"));
  const bool moves_ring = effect.empty();
  const std::string ring = TextOr(step, "ring", moves_ring ? "" : experiment_rings);
  const double percent = NumberAt(step, "percent");
  json.Key("ring").String(ring);
  json.Key("percent").Double(moves_ring && percent == 0 ? 100 : percent);
  json.Key("exposure")
      .String(moves_ring ? ring + " gets release " + ShortRelease(rollout, "change.release")
                         : absl::StrFormat("%g%% of %s %s", percent, ring, effect));
}

void WriteGates(const JsonValue& step, const policy::Experiment* experiment, JsonWriter& json) {
  json.Key("gates").BeginArray();
  for (const evidence::Goal& guardrail :
       evidence::GuardrailsOfStep(rollouts::IsRingWide(step) ? nullptr : experiment, step)) {
    constexpr std::string_view kPrefix = "halo.";
    const std::string& metric = guardrail.metric;
    json.String(absl::StrFormat("%s<=%g%%",
                                metric.substr(metric.starts_with(kPrefix) ? kPrefix.size() : 0),
                                100 * guardrail.max_regression));
  }
  if (ValueAt(step, "gates.scorecard").is_object()) {
    json.String("eval:" + TextAt(step, "gates.scorecard.variant"));
  }
  for (const std::string& gate : policy::UnjudgedGates(step)) {
    json.String(gate);
  }
  if (FlagAt(step, "gates.approval")) {
    json.String("approval");
  }
  json.EndArray();
}

void WriteSteps(const JsonValue& rollout, const policy::Experiment* experiment, JsonWriter& json) {
  const std::string experiment_rings = experiment == nullptr ? "" : JoinTexts(experiment->rings);
  const std::string live = TextAt(rollout, "step");
  std::chrono::seconds start{0};
  std::int64_t index = 0;
  json.Key("steps").BeginArray();
  for (const JsonValue& step : ListAt(rollout, "steps")) {
    json.BeginObject();
    json.Key("index").Int(index++);
    json.Key("name").String(TextAt(step, "name"));
    json.Key("strategy").String(TextAt(step, "strategy"));
    WriteExposure(rollout, step, experiment_rings, json);
    WriteIfSet("bake", TextAt(step, "bake"), json);
    if (NumberAt(step, "minSamples") != 0) {
      json.Key("minSamples").Value(ValueAt(step, "minSamples"));
    }
    WriteGates(step, experiment, json);
    json.Key("onFailure").String(TextOr(step, "onFailure", "rollback"));
    json.Key("earliestStart").String("T+" + InDays(start));
    if (!live.empty() && live == TextAt(step, "name")) {
      json.Key("live").Bool(true);
    }
    json.EndObject();
    start += std::chrono::ceil<std::chrono::seconds>(
        policy::ParseBake(TextAt(step, "bake")).value_or(engine::Duration(0)));
  }
  json.EndArray();
  json.Key("minDuration").String(InDays(start));
}

}  // namespace

std::string InDays(std::chrono::seconds time) {
  constexpr std::pair<std::int64_t, char> kUnits[] = {
      {86'400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
  std::string text;
  std::int64_t rest = time.count();
  for (const auto& [seconds, letter] : kUnits) {
    if (rest >= seconds) {
      text += std::to_string(rest / seconds) + letter;
      rest %= seconds;
    }
  }
  return text.empty() ? "0" : text;
}

void WriteRollout(const policy::Policy& policy, const policy::Document& rollout, JsonWriter& json,
                  const absl::StatusOr<std::string>& state) {
  json.BeginObject();
  json.Key("rollout").Value(rollout.json);
  json.Key("timeline").BeginObject();
  json.Key("rollout").String(rollout.name);
  json.Key("axis").String(TextAt(rollout.json, "axis"));
  json.Key("status").String(TextOr(rollout.json, "status", "draft"));
  json.Key("experiment").String(TextAt(rollout.json, "experiment"));
  json.Key("change").String(DescribeChange(rollout.json));
  WriteSteps(rollout.json, policy.FindExperiment(TextAt(rollout.json, "experiment")), json);
  json.EndObject();
  if (!state.ok()) {
    json.Key("stateError").String(engine::MessageOf(state.status()));
  } else if (!state->empty()) {
    json.Key("state").Raw(*state);
  }
  json.EndObject();
}

}  // namespace api
