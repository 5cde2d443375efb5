#include <absl/strings/str_format.h>

#include "api/control/controller/governed.h"
#include "api/control/controller/tick.h"
#include "api/policy/proposals/markdown.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/compaction/trusted_clock.h"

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
  return SubmitGoverned(tick, std::move(reaction));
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

// `removals` remove all actions of the experiment, which may have left the policy.
// `has_recorded_runs` says that an earlier tick has recorded every experiment of its policy.
absl::Status FollowRun(Tick& tick, const std::string& name, Writes removals,
                       bool has_recorded_runs) {
  using evidence::ExperimentRun;
  ASSIGN_OR_RETURN(const auto recorded, ExperimentRun::In(tick.records.view(), name));
  const engine::DocumentId id{evidence::kRunKind, name};
  const bool can_record = engine::CheckDocumentId(id).ok();
  const engine::Timestamp now = tick.setup.clock->Now();
  ExperimentRun run = recorded.value_or(ExperimentRun());
  run.has_ended = true;
  if (const policy::Experiment* experiment = tick.policy.FindExperiment(name)) {
    run = NextRun(recorded, tick.policy, *experiment, now);
  }
  const bool has_changed = recorded && run != *recorded;
  if (!run.has_ended && !run.started_at()) {
    if (GUARD_AGAINST("evidence.new-name", !recorded && has_recorded_runs && can_record)) {
      run.since = now;
    } else {
      run.first_seen = now;
    }
  }
  // A run that begins now is no older than the newest record, whatever the clock says.
  const engine::Timestamp newest = tick.records.view().at;
  const bool is_behind = now.micros + engine::kClockTolerance.count() < newest.micros;
  const bool begins_now = recorded != run && run.started_at() == now;
  if (GUARD_AGAINST("evidence.slow-clock", is_behind && begins_now)) {
    run.first_seen = newest;
  }
  Writes writes;
  if (GUARD_AGAINST("controller.forgets", run.has_ended || has_changed)) {
    writes = std::move(removals);
  }
  Write write{Stream::kControllerState, id, CanonicalJson(run.ToJson())};
  if (has_changed) {
    writes.push_back(std::move(write));
  } else if (recorded != run && can_record) {
    tick.records.Defer(std::move(write));
  }
  RETURN_IF_ERROR(tick.records.Commit(writes));
  tick.runs[name] = run;
  return absl::OkStatus();
}

absl::StatusOr<evidence::Plan> PlanOfRun(const Tick& tick, const policy::Experiment& experiment) {
  ASSIGN_OR_RETURN(evidence::Plan plan, evidence::PlanOf(experiment));
  ASSIGN_OR_RETURN(plan.since, tick.StartOfRun(experiment.name));
  plan.started_at = tick.runs.at(experiment.name).started_at();
  return plan;
}

absl::Status TakeReport(Tick& tick, const policy::Experiment& experiment,
                        const evidence::Report& report) {
  tick.reports.push_back(report);
  tick.records.Defer(
      {Stream::kDocuments, {evidence::kVerdictKind, experiment.name}, report.Encode()});
  return report.verdict == evidence::kContinue ? absl::OkStatus()
                                               : ReactToReport(tick, experiment, report);
}

// Looks for harm that the experiment's active rollouts would miss. Only they may conclude it.
absl::Status JudgeForRollouts(Tick& tick, const policy::Experiment& experiment) {
  std::vector<Cover> covers;
  for (const std::string& rollout : tick.active_rollouts[experiment.name]) {
    covers.push_back(CoverOf(tick, rollout));
  }
  if (GUARD("controller.always-judges", std::ranges::any_of(covers, &Cover::is_whole))) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(evidence::Plan plan, PlanOfRun(tick, experiment));
  plan.expiry.reset();
  // The first failure ends an evaluation, so a known one must not hide the others.
  std::ranges::stable_partition(plan.guardrails, [&covers](const evidence::Goal& goal) {
    return std::ranges::find(covers, goal.metric, &Cover::metric) == covers.end();
  });
  ASSIGN_OR_RETURN(evidence::Report report, tick.Evaluate(plan));
  if (report.verdict == evidence::kPromote) {
    report.verdict = evidence::kContinue;
    report.reason += ", but its rollout decides";
  }
  const auto has_halted_for_it = [&](const Cover& cover) {
    return report.verdict == evidence::kRollback && cover.source == report.source &&
           (cover.metric.empty() || cover.metric == report.FailedMetric(plan.primary.metric));
  };
  return GUARD_AGAINST("controller.halt-answers", std::ranges::any_of(covers, has_halted_for_it))
             ? absl::OkStatus()
             : TakeReport(tick, experiment, report);
}

}  // namespace

absl::Status FollowRuns(Tick& tick) {
  const auto list = [&tick](const std::string& kind) {
    return ListDocuments(tick.records.view(), Stream::kControllerState, {kind, ""});
  };
  const std::string kind = Action().id().kind;
  ASSIGN_OR_RETURN(const TextMap actions, list(kind));
  ASSIGN_OR_RETURN(const TextMap runs, list(evidence::kRunKind));
  std::map<std::string, Writes> removals;  // It names every experiment that is or was known.
  for (const auto& [key, body] : actions) {
    removals[Action::From(JsonFields(body)).experiment].push_back(
        {Stream::kControllerState, {kind, key}, std::nullopt});
  }
  for (const auto& [name, body] : runs) {
    removals.try_emplace(name);
  }
  for (const policy::Experiment& experiment : tick.policy.experiments) {
    removals.try_emplace(experiment.name);
  }
  // This document shows that a tick has seen a policy without experiments.
  const engine::DocumentId marker{"experiment-runs", "none"};
  ASSIGN_OR_RETURN(const auto had_none, tick.records.Find(Stream::kControllerState, marker));
  if (removals.empty() && !had_none) {
    tick.records.Defer({Stream::kControllerState, marker, "{}"});
  }
  absl::Status status;
  for (auto& [name, writes] : removals) {
    status.Update(FollowRun(tick, name, std::move(writes), had_none || !runs.empty()));
  }
  return status;
}

absl::Status TickExperiment(Tick& tick, const std::string& name) {
  const policy::Experiment& experiment = *tick.policy.FindExperiment(name);
  ASSIGN_OR_RETURN(const TextMap done, ActionsAfter(tick, name, evidence::kRollback));
  const auto rollback = done.find(ActionKey{ActionKey::kRollback}.Name());
  if (GUARD_AGAINST("controller.rollback-stands", rollback != done.end())) {
    return FinishRollback(tick, experiment, rollback->second);
  }
  const engine::Timestamp now = tick.setup.clock->Now();
  ASSIGN_OR_RETURN(const auto kill, tick.KillOf(name));
  if (tick.active_rollouts.contains(name)) {
    // The rollout announces a kill.
    return kill ? absl::OkStatus() : JudgeForRollouts(tick, experiment);
  }
  if (GUARD_AGAINST("controller.holds-killed", kill)) {
    return ReactToReport(
        tick, experiment,
        {.experiment = name,
         .verdict = "killed",
         .reason = "the experiment is not evaluated while it is killed: " + kill->reason,
         .evaluated_at = now});
  }
  ASSIGN_OR_RETURN(const evidence::Plan plan, PlanOfRun(tick, experiment));
  ASSIGN_OR_RETURN(const evidence::Report report, tick.Evaluate(plan));
  return TakeReport(tick, experiment, report);
}

}  // namespace api::controller
