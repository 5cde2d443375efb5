// `halo rollout list`, `plan` and `status`.

#include <absl/strings/str_format.h>

#include "api/cli/document_commands.h"
#include "api/cli/local_policy.h"
#include "api/cli/report.h"
#include "api/cli/rollout_assessment.h"
#include "api/cli/terminal.h"
#include "api/policy/rollouts/gates.h"
#include "api/policy/views.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

JsonValue TimelineOf(const rollouts::Rollout& rollout) {
  const JsonValue view = WrittenJson([&rollout](JsonWriter& json) {
    WriteRollout(rollout.policy, *rollout.policy.FindRollout(rollout.name), json);
  });
  return ValueAt(view, "timeline");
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
  for (const JsonValue& step : ListAt(result, "timeline.steps")) {
    out << absl::StrFormat("\n%s  %s%s: %s\n", Cell(step, "earliestStart"), Cell(step, "name"),
                           FlagAt(step, "live") ? " (live)" : "", Cell(step, "exposure"));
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
               {"entered", "state.enteredAt"},
               {"next step", "nextStep"}},
              out);
  PrintList(ListAt(result, "decision.gates"),
            {{"GATE", "name"}, {"STATUS", "status"}, {"DETAIL", "detail"}}, "no gates apply",
            out << "\n");
  out << absl::StrFormat("\nnext action: %s (%s)\n", Cell(result, "decision.action"),
                         Cell(result, "decision.reason"));
  if (const JsonArray& history = ListAt(result, "state.history"); !history.empty()) {
    PrintList(history,
              {{"SEQ", "seq"},
               {"AT", "at"},
               {"STEP", "step"},
               {"EVENT", "event"},
               {"KEY", "key"},
               {"DETAIL", "detail"}},
              "", out << "\n");
  }
}

JsonObject StatusOfTimeline(const JsonValue& timeline) {
  const std::string status = TextAt(timeline, "status");
  JsonObject result{{"rollout", TextAt(timeline, "rollout")}, {"status", status}};
  const JsonArray& steps = ListAt(timeline, "steps");
  const auto* live =
      std::ranges::find_if(steps, [](const JsonValue& step) { return FlagAt(step, "live"); });
  const auto* next = live == steps.end() ? steps.begin() : live + 1;
  if (live != steps.end()) {
    result["step"] = *live;
  }
  if (next != steps.end() && status != "aborted" && status != "completed") {
    result["nextStep"] = TextAt(*next, "name");
  }
  return result;
}

absl::StatusOr<JsonValue> StatusOnServer(const RolloutFlags& flags) {
  ASSIGN_OR_RETURN(const JsonValue view, FetchRollout(flags));
  JsonObject result = StatusOfTimeline(ValueAt(view, "timeline"));
  result["decision"] = rollouts::DecisionJson({"none", "the controller has not judged this step"});
  if (const JsonValue& state = ValueAt(view, "state"); state.is_object()) {
    result["state"] = state;
    if (const JsonValue& last = ValueAt(state, "last"); last.is_object()) {
      result["decision"] = last;
    }
  }
  return result;
}

}  // namespace

absl::Status RolloutList(const PolicyFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  JsonArray documents;
  for (const policy::Document& rollout : loaded->rollouts) {
    documents.push_back(rollout.json);
    documents.back().as_object()["status"] = TextOr(rollout.json, "status", "draft");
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
  if (!flags.server.url.empty()) {
    return PrintResult(StatusOnServer(flags), format, out, PrintRolloutStatus);
  }
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  ASSIGN_OR_RETURN(const auto rollout, rollouts::ReadRollout(*loaded, flags.name));
  ASSIGN_OR_RETURN(const Assessment assessment, Assess(flags, rollout, flags.directory));
  JsonObject result = StatusOfTimeline(TimelineOf(rollout));
  result["decision"] = assessment.decision;
  if (!assessment.state.history.empty()) {
    result["state"] =
        WrittenJson([&assessment](JsonWriter& json) { json.Raw(assessment.state.Encode()); });
  }
  return PrintResult(result, format, out, PrintRolloutStatus);
}

}  // namespace api::cli
