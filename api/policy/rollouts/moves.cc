#include "api/policy/rollouts/moves.h"

#include <algorithm>
#include <cmath>

#include <absl/strings/str_format.h>

#include "api/policy/proposals/markdown.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::rollouts {
namespace {

absl::Status CannotMove(const Rollout& rollout, const std::string& why) {
  return absl::FailedPreconditionError("rollout " + rollout.name + " " + why);
}

Move BeginMove(const Rollout& rollout, const std::string& action, const char* verb,
               const char* status) {
  return {.action = action,
          .title = absl::StrFormat("%s rollout %s", verb, rollout.name),
          .branch_prefix = "halos/rollout-" + rollout.name + "-" + action,
          .edits = {{"Rollout", rollout.name, {"status"}, status}}};
}

void EditExperiment(const Rollout& rollout, policy::Names path, JsonValue value, Move& move) {
  move.edits.push_back({"Experiment", rollout.experiment->name, std::move(path), std::move(value)});
}

void PauseExperiment(const Rollout& rollout, Move& move) {
  if (rollout.is_experiment_running) {
    EditExperiment(rollout, {"status"}, "paused", move);
  }
}

// Keeps 100 - 99.9 from being written as 0.09999999999999432.
double RoundShare(double share) {
  return std::round(share * 1e10) / 1e10;
}

absl::StatusOr<std::size_t> TreatmentIndex(const Rollout& rollout) {
  const policy::Experiment* experiment = rollout.experiment;
  if (experiment == nullptr || experiment->variants.size() != 2 ||
      experiment->variants[0].control == experiment->variants[1].control) {
    return CannotMove(rollout, "needs an experiment with one control and one other variant");
  }
  return experiment->variants[0].control ? 1U : 0U;
}

absl::Status ExposeShare(const Rollout& rollout, const JsonValue& step, Move& move) {
  ASSIGN_OR_RETURN(const std::size_t treatment, TreatmentIndex(rollout));
  const std::string strategy = TextAt(step, "strategy");
  const double percent = NumberAt(step, "percent");
  if (percent <= 0 || percent > 100) {
    return CannotMove(rollout,
                      "needs a percent above 0 and up to 100 in step " + TextAt(step, "name"));
  }
  EditExperiment(rollout, {"type"}, strategy == "dark-launch" ? "shadow" : "canary", move);
  EditExperiment(rollout, {"status"}, "running", move);
  if (strategy == "dark-launch") {
    EditExperiment(rollout, {"sampleRate"}, RoundShare(percent / 100), move);
    return absl::OkStatus();
  }
  if (strategy != "canary" && strategy != "holdout") {
    return CannotMove(rollout, "has no valid strategy in step " + TextAt(step, "name"));
  }
  const double treated = strategy == "canary" ? percent : 100 - percent;
  for (const std::size_t i : {0U, 1U}) {
    EditExperiment(rollout, {"variants", rollout.experiment->variants[i].name, "weight"},
                   RoundShare(i == treatment ? treated : 100 - treated), move);
  }
  return absl::OkStatus();
}

absl::Status ExposeRing(const Rollout& rollout, const JsonValue& step, Move& move) {
  const std::string release = TextAt(rollout.json, "change.release");
  if (release.empty() || rollout.policy.FindRing(TextAt(step, "ring")) == nullptr) {
    return CannotMove(rollout,
                      "needs change.release and a known ring for step " + TextAt(step, "name"));
  }
  move.edits.push_back({"Ring", TextAt(step, "ring"), {"release"}, JsonValue(release)});
  PauseExperiment(rollout, move);
  return absl::OkStatus();
}

absl::StatusOr<Move> PlanNextStep(const Rollout& rollout) {
  const JsonValue& step = rollout.step(rollout.live + 1);
  const std::string name = TextAt(step, "name");
  Move move = BeginMove(rollout, "advance", "Advance", "active");
  move.title += " to step " + name;
  move.branch_prefix = "halos/rollout-" + rollout.name + "-" + name;
  move.edits.push_back({"Rollout", rollout.name, {"step"}, JsonValue(name)});
  RETURN_IF_ERROR(IsRingWide(step) ? ExposeRing(rollout, step, move)
                                   : ExposeShare(rollout, step, move));
  return move;
}

absl::Status MoveAlias(const Rollout& rollout, Move& move) {
  ASSIGN_OR_RETURN(const std::size_t index, TreatmentIndex(rollout));
  const JsonValue& treatment = ListAt(rollout.experiment->json, "variants")[index];
  const std::string alias = TextAt(rollout.json, "change.alias");
  const auto& gateway = rollout.policy.gateway;
  const JsonValue* route = MapAt(treatment, "routes").if_contains(alias);
  const JsonValue* old = gateway ? MapAt(gateway->json, "models").if_contains(alias) : nullptr;
  if (route == nullptr || old == nullptr) {
    return CannotMove(rollout, "needs a change.alias that both gateway and treatment route");
  }
  const JsonArray& targets = ListAt(*route, "targets");
  if (!GUARD("rollout.keeps-failover",
             targets.size() <= 1 && ListAt(*old, "targets").size() <= 1)) {
    move.manual.push_back(
        absl::StrFormat("Point the gateway's models.%s at the route of variant %s; one of them has "
                        "several targets.",
                        alias, TextAt(treatment, "name")));
    return absl::OkStatus();
  }
  for (const char* field : {"upstream", "model"}) {
    policy::Names path = {"models", alias, field};
    if (!ListAt(*old, "targets").empty()) {
      path = {"models", alias, "targets", "0", field};
    }
    move.edits.push_back({"Gateway", gateway->name, path,
                          JsonValue(TextAt(targets.empty() ? *route : targets[0], field))});
  }
  return absl::OkStatus();
}

absl::StatusOr<Move> PlanCompletion(const Rollout& rollout) {
  Move move = BeginMove(rollout, "complete", "Complete", "completed");
  if (rollout.experiment != nullptr) {
    EditExperiment(rollout, {"status"}, "concluded", move);
  }
  if (TextAt(rollout.json, "axis") == "traffic") {
    RETURN_IF_ERROR(MoveAlias(rollout, move));
  }
  return move;
}

Move PlanRollback(const Rollout& rollout) {
  Move move = BeginMove(rollout, "rollback", "Roll back", "aborted");
  PauseExperiment(rollout, move);
  const std::string baseline = TextAt(rollout.json, "baseline.release");
  policy::NameSet rings;
  for (int i = 0; i <= rollout.live; ++i) {
    const std::string ring = TextAt(rollout.step(i), "ring");
    if (IsRingWide(rollout.step(i)) && rollout.policy.FindRing(ring) != nullptr) {
      rings.insert(ring);
    }
  }
  for (const std::string& ring : rings) {
    if (baseline.empty()) {
      move.manual.push_back("Restore the release of ring " + ring +
                            "; baseline.release is not set.");
    } else {
      move.edits.push_back({"Ring", ring, {"release"}, JsonValue(baseline)});
    }
  }
  if (rollout.status == "completed" && TextAt(rollout.json, "axis") == "traffic") {
    move.manual.push_back("Restore the gateway's models." + TextAt(rollout.json, "change.alias") +
                          "; the policy no longer has its old route.");
  }
  return move;
}

}  // namespace

absl::StatusOr<Move> PlanMove(const Rollout& rollout, Verb verb) {
  const std::string& status = rollout.status;
  if (verb == Verb::kRollBack && status != "aborted") {
    return PlanRollback(rollout);
  }
  if (verb == Verb::kPause && status == "active") {
    return BeginMove(rollout, "pause", "Pause", "paused");
  }
  if (verb != Verb::kAdvance || (status != "draft" && status != "active" && status != "paused")) {
    return CannotMove(rollout, "is " + (status == "draft" ? "a draft" : status));
  }
  if (rollout.step_count() == 0) {
    return CannotMove(rollout, "has no steps");
  }
  return rollout.live + 1 < rollout.step_count() ? PlanNextStep(rollout) : PlanCompletion(rollout);
}

policy::Names DescribeEdits(const Move& move) {
  policy::Names lines;
  for (const proposals::Edit& edit : move.edits) {
    std::string path;
    for (const std::string& part : edit.path) {
      path = policy::MemberPath(path, part);
    }
    lines.push_back(
        absl::StrFormat("%s %s: %s = %s", edit.kind, edit.name, path, CanonicalJson(edit.value)));
  }
  return lines;
}

std::string MoveInMarkdown(const Move& move, const std::vector<StepGate>& gates) {
  std::string lines;
  for (const StepGate& gate : gates) {
    lines += absl::StrFormat("%-8s %s: %s\n", GateStatusName(gate.status), gate.name, gate.detail);
  }
  std::string text =
      lines.empty() ? "" : "\nGates of the live step:\n\n" + proposals::CodeBlock(lines, "text");
  for (const std::string& task : move.manual) {
    text += "\n**Do this before you merge:**\n\n" + proposals::CodeBlock(task, "text");
  }
  return text;
}

}  // namespace api::rollouts
