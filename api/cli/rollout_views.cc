// `halo rollout list`, `plan` and `status`.

#include <absl/strings/str_format.h>

#include "api/cli/document_commands.h"
#include "api/cli/local_policy.h"
#include "api/cli/report.h"
#include "api/cli/terminal.h"
#include "api/policy_routes/views.h"
#include "api/rollouts/gates.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

JsonValue TimelineOf(const rollouts::Rollout& rollout) {
  const JsonValue view = WrittenJson([&rollout](JsonWriter& json) {
    WriteRollout(rollout.policy, *rollout.policy.FindRollout(rollout.name), json);
  });
  return policy::ValueAt(view, "timeline");
}

void PrintRollouts(const JsonValue& result, std::ostream& out) {
  PrintList(result.get_array(),
            {{"NAME", "name"},
             {"AXIS", "axis"},
             {"STATUS", "status"},
             {"STEP", "step"},
             {"EXPERIMENT", "experiment"}},
            "no rollouts", out);
}

void PrintTimeline(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"rollout", "timeline.rollout"},
               {"status", "timeline.status"},
               {"change", "timeline.change"},
               {"takes at least", "timeline.minDuration"},
               {"left to a person", "manualOnComplete"}},
              out);
  for (const JsonValue& step : policy::ListAt(result, "timeline.steps")) {
    out << absl::StrFormat("\n%s  %s%s: %s\n", Cell(step, "earliestStart"), Cell(step, "name"),
                           policy::FlagAt(step, "live") ? " (live)" : "", Cell(step, "exposure"));
    PrintFields(step,
                {{"  bake", "bake"},
                 {"  samples", "minSamples"},
                 {"  gates", "gates"},
                 {"  on failure", "onFailure"}},
                out);
  }
}

void PrintRolloutStatus(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"rollout", "rollout"},
               {"status", "status"},
               {"step", "step.name"},
               {"exposure", "step.exposure"},
               {"next step", "nextStep"}},
              out);
  PrintList(policy::ListAt(result, "decision.gates"),
            {{"GATE", "name"}, {"STATUS", "status"}, {"DETAIL", "detail"}}, "no gates apply",
            out << "\n");
  out << absl::StrFormat("\nnext action: %s (%s)\n", Cell(result, "decision.action"),
                         Cell(result, "decision.reason"));
}

}  // namespace

absl::Status RolloutList(const PolicyFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  JsonArray documents;
  for (const policy::Document& rollout : loaded->rollouts) {
    documents.push_back(rollout.json);
    documents.back().as_object()["status"] = policy::TextOr(rollout.json, "status", "draft");
  }
  return PrintResult(documents, format, out, PrintRollouts);
}

absl::Status RolloutPlan(const RolloutFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  ASSIGN_OR_RETURN(auto rollout, rollouts::ReadRollout(*loaded, flags.name));
  rollout.live = rollout.step_count() - 1;
  const auto completion = PlanMove(rollout, rollouts::Verb::kAdvance);
  const JsonObject result{
      {"timeline", TimelineOf(rollout)},
      {"manualOnComplete", completion.ok() ? JsonTexts(completion->manual) : JsonArray()}};
  return PrintResult(result, format, out, PrintTimeline);
}

absl::Status RolloutStatus(const RolloutFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  ASSIGN_OR_RETURN(const auto rollout, rollouts::ReadRollout(*loaded, flags.name));
  JsonObject result{{"rollout", rollout.name}, {"status", rollout.status}};
  if (rollout.live >= 0) {
    result["step"] = TimelineOf(rollout).at("steps").at(static_cast<std::size_t>(rollout.live));
  }
  if (!rollout.has_ended() && rollout.live + 1 < rollout.step_count()) {
    result["nextStep"] = policy::TextAt(rollout.step(rollout.live + 1), "name");
  }
  const std::vector<rollouts::StepGate> gates = GatesOf(rollout, flags.directory);
  const rollouts::NextAction next = DecideNext(rollout, gates);
  result["decision"] =
      JsonObject{{"action", next.action}, {"reason", next.reason}, {"gates", GatesJson(gates)}};
  return PrintResult(result, format, out, PrintRolloutStatus);
}

}  // namespace api::cli
