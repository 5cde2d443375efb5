// `halo rollout simulate` walks through the steps with the real rules and assumed evidence.

#include <absl/strings/str_format.h>

#include "api/cli/document_commands.h"
#include "api/cli/local_policy.h"
#include "api/cli/report.h"
#include "api/cli/terminal.h"
#include "api/policy/rollouts/gates.h"
#include "api/policy/timeline.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

// Returns the index of the step at which the metrics get worse, or -1.
absl::StatusOr<int> BreachIndex(const rollouts::Rollout& rollout, const SimulateFlags& flags) {
  const std::string& wanted = flags.breach_step;
  if (flags.scenario == "healthy" && wanted.empty()) {
    return -1;
  }
  for (int i = 0; i < rollout.step_count(); ++i) {
    if (wanted.empty() ? !rollouts::IsRingWide(rollout.step(i))
                       : wanted == TextAt(rollout.step(i), "name") || wanted == std::to_string(i)) {
      return i;
    }
  }
  return absl::NotFoundError(
      absl::StrFormat("rollout %s has no step %s", rollout.name,
                      wanted.empty() ? "with metrics; choose one with --breach-step" : wanted));
}

struct RolloutSimulation {
  rollouts::Rollout rollout;
  std::chrono::seconds now{0};
  JsonArray events = {};

  absl::Status Merge(rollouts::Verb verb) {
    ASSIGN_OR_RETURN(const rollouts::Move move, PlanMove(rollout, verb));
    events.push_back(JsonObject{{"at", "T+" + InDays(now)},
                                {"action", move.action},
                                {"title", move.title},
                                {"edits", JsonTexts(DescribeEdits(move))},
                                {"manual", JsonTexts(move.manual)}});
    if (move.action == "advance") {
      rollout.is_experiment_running = !rollouts::IsRingWide(rollout.step(++rollout.live));
    }
    return absl::OkStatus();
  }

  void Wait(engine::Duration time) { now += std::chrono::ceil<std::chrono::seconds>(time); }

  // Returns the status in which the rollout ends.
  absl::StatusOr<std::string> Run(const std::string& directory, int breach,
                                  engine::Duration approval) {
    rollout.status = "active";
    rollout.live = -1;
    for (int i = 0; i < rollout.step_count(); ++i) {
      RETURN_IF_ERROR(Merge(rollouts::Verb::kAdvance));
      std::vector<rollouts::StepGate> gates = GatesOf(rollout, directory);
      if (i == breach) {
        gates.push_back({"primary", rollouts::GateStatus::kFail, "the regression is simulated"});
      }
      JsonObject& event = events.back().as_object();
      if (FailedGate(gates) != nullptr) {
        const rollouts::NextAction next = DecideNext(rollout, gates);
        event["failure"] = next.reason;
        const bool pauses = next.action == "pause";
        RETURN_IF_ERROR(Merge(pauses ? rollouts::Verb::kPause : rollouts::Verb::kRollBack));
        return pauses ? "paused" : "aborted";
      }
      event["assumed"] = JsonTexts(GatesNotPassed(gates));
      const auto bake = policy::ParseBake(TextAt(rollout.step(i), "bake"));
      if (!bake) {
        return absl::FailedPreconditionError(
            absl::StrFormat("steps[%d].bake is not a duration", i));
      }
      Wait(*bake);
      if (FlagAt(rollout.step(i), "gates.approval")) {
        Wait(approval);
      }
    }
    RETURN_IF_ERROR(Merge(rollouts::Verb::kAdvance));
    return "completed";
  }
};

void PrintSimulation(const JsonValue& result, std::ostream& out) {
  for (const JsonValue& event : ListAt(result, "events")) {
    out << Cell(event, "at") << "  " << Cell(event, "title") << "\n";
    for (const std::string& edit : NamesAt(event, "edits")) {
      out << "  " << Printable(edit) << "\n";
    }
    PrintFields(event,
                {{"  left to a person:", "manual"},
                 {"  assumed to pass:", "assumed"},
                 {"  failure:", "failure"}},
                out);
    out << "\n";
  }
  out << absl::StrFormat(
      "the rollout would be %s at T+%s; no metrics were read and nothing changed\n",
      Cell(result, "outcome"), Cell(result, "duration"));
}

}  // namespace

absl::Status RolloutSimulate(const SimulateFlags& flags, Format format, std::ostream& out) {
  const auto approval = policy::ParseBake(flags.approve_after);
  if (!approval) {
    return absl::InvalidArgumentError("--approve-after must be a duration such as 90m, 4h or 2d");
  }
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  ASSIGN_OR_RETURN(const auto rollout, rollouts::ReadRollout(*loaded, flags.name));
  ASSIGN_OR_RETURN(const int breach, BreachIndex(rollout, flags));
  RolloutSimulation simulation{rollout};
  ASSIGN_OR_RETURN(const std::string outcome, simulation.Run(flags.directory, breach, *approval));
  const JsonObject result{{"rollout", rollout.name},
                          {"outcome", outcome},
                          {"duration", InDays(simulation.now)},
                          {"events", simulation.events}};
  return PrintResult(result, format, out, PrintSimulation);
}

}  // namespace api::cli
