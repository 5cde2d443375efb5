#include <absl/strings/str_format.h>

#include "api/control/controller/tick.h"
#include "api/policy/proposals/markdown.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::controller {
namespace {

// Returns the details of the actions that were recorded for one verdict in this run.
absl::StatusOr<TextMap> ActionsAfter(const Tick& tick, const std::string& experiment,
                                     const std::string& verdict) {
  ASSIGN_OR_RETURN(TextMap actions, ListDocuments(tick.records.view(), Stream::kControllerState,
                                                  Action{experiment, verdict, ""}.id()));
  for (auto& [action, text] : actions) {
    text = Action::From(JsonFields(text)).detail;
  }
  return actions;
}

std::string EvidenceInMarkdown(const evidence::Report& report) {
  using proposals::CodeSpan;
  std::string text = proposals::CodeBlock(report.reason, "text");
  absl::StrAppendFormat(&text, "\n- Samples: %d of %s (control) and %d of %s\n", report.n_control,
                        CodeSpan(report.control), report.n_treatment, CodeSpan(report.treatment));
  if (report.effect != 0) {
    absl::StrAppendFormat(&text, "- Primary metric: effect %.4g, p = %.4g\n", report.effect,
                          report.p_value);
  }
  for (const auto& [metric, source, result] : report.guardrails) {
    absl::StrAppendFormat(&text, "- Guardrail %s: %s, regression %.4g [%.4g, %.4g], limit %.4g\n",
                          CodeSpan(metric), result.status, result.regression, result.lower,
                          result.upper, result.max_regression);
  }
  return report.source.empty() ? text : text + "- Source: " + CodeSpan(report.source) + "\n";
}

proposals::PullRequest StatusPullRequest(const Tick& tick, const evidence::Report& report) {
  const std::string& name = report.experiment;
  const std::string status = report.verdict == evidence::kRollback ? "paused" : "concluded";
  return {.branch_prefix = absl::StrFormat("halos/status-%s-%s", status, name),
          .intent = {},
          .title = absl::StrFormat("Set experiment %s to %s (%s)", name, status, report.verdict),
          .body = absl::StrFormat(
              "The controller's verdict on the experiment `%s` is **%s**.\n\n%s- Policy: `%s`\n",
              name, report.verdict, EvidenceInMarkdown(report), tick.policy.digest),
          .edits = {{"Experiment", name, {"status"}, JsonValue(status)}},
          .new_errors = proposals::NewErrors::kAllow};
}

absl::Status ReactToReport(Tick& tick, const policy::Experiment& experiment,
                           const evidence::Report& report) {
  Reaction reaction{.experiment = experiment.name,
                    .axis = experiment.axis,
                    .verdict = report.verdict,
                    .reason = report.reason,
                    .report = report.ToJson(),
                    .source = report.source};
  ASSIGN_OR_RETURN(reaction.done, ActionsAfter(tick, experiment.name, report.verdict));
  if (report.verdict == "killed") {
    reaction.decision.emplace_back(ActionKey{ActionKey::kHold}, "");
  } else {
    reaction.pull_request = StatusPullRequest(tick, report);
  }
  if (report.verdict == evidence::kRollback) {
    reaction.decision.emplace_back(ActionKey{ActionKey::kRollback}, report.Encode());
    reaction.asks_kill = reaction.halts = true;
  }
  return tick.outbox.Submit(std::move(reaction));
}

absl::Status FinishRollback(Tick& tick, const policy::Experiment& experiment,
                            const std::string& recorded) {
  // A rollback stands even if an imported log lacks its report. Without a source it kills nothing.
  evidence::Report report = evidence::Report::Decode(recorded).value_or(
      evidence::Report{.reason = "a rollback was recorded without its report"});
  report.experiment = experiment.name;
  report.verdict = evidence::kRollback;
  // No evaluation follows, so a verdict that the store did not take would stay missing.
  Write verdict{Stream::kDocuments, {evidence::kVerdictKind, experiment.name}, report.Encode()};
  if (tick.records.Find(verdict.stream, verdict.id).value_or(std::nullopt) != verdict.body) {
    tick.records.Defer(std::move(verdict));
  }
  return ReactToReport(tick, experiment, report);
}

}  // namespace

absl::Status ForgetEndedRuns(Tick& tick) {
  const std::string kind = Action().id().kind;
  ASSIGN_OR_RETURN(const TextMap actions,
                   ListDocuments(tick.records.view(), Stream::kControllerState, {kind, ""}));
  std::map<std::string, Writes> removals;
  for (const auto& [key, body] : actions) {
    const std::string name = Action::From(JsonFields(body)).experiment;
    const policy::Experiment* experiment = tick.policy.FindExperiment(name);
    if (!GUARD("controller.forgets", experiment != nullptr && experiment->status == "running")) {
      removals[name].push_back({Stream::kControllerState, {kind, key}, std::nullopt});
    }
  }
  for (const auto& [name, writes] : removals) {
    RETURN_IF_ERROR(tick.records.Commit(writes));
  }
  return absl::OkStatus();
}

absl::Status TickExperiment(Tick& tick, const std::string& name) {
  const policy::Experiment& experiment = *tick.policy.FindExperiment(name);
  ASSIGN_OR_RETURN(const TextMap done, ActionsAfter(tick, name, evidence::kRollback));
  const auto rollback = done.find(ActionKey{ActionKey::kRollback}.Name());
  if (GUARD_AGAINST("controller.rollback-stands", rollback != done.end())) {
    return FinishRollback(tick, experiment, rollback->second);
  }
  const engine::Timestamp now = tick.setup.clock->Now();
  ASSIGN_OR_RETURN(const auto kill_reason, tick.KillOf(name));
  if (GUARD_AGAINST("controller.holds-killed", kill_reason)) {
    return ReactToReport(
        tick, experiment,
        {.experiment = name,
         .verdict = "killed",
         .reason = "the experiment is not evaluated while it is killed: " + *kill_reason,
         .evaluated_at = now});
  }
  ASSIGN_OR_RETURN(const evidence::Plan plan, evidence::PlanOf(experiment));
  ASSIGN_OR_RETURN(const evidence::Report report, tick.Evaluate(plan));
  tick.reports.push_back(report);
  tick.records.Defer({Stream::kDocuments, {evidence::kVerdictKind, name}, report.Encode()});
  return report.verdict == evidence::kContinue ? absl::OkStatus()
                                               : ReactToReport(tick, experiment, report);
}

}  // namespace api::controller
