#include <absl/strings/str_format.h>

#include "api/control/controller/governed.h"
#include "api/control/controller/tick.h"
#include "api/control/governance/advance.h"
#include "api/policy/load.h"
#include "api/policy/proposals/markdown.h"
#include "api/policy/rollouts/exposure.h"
#include "api/policy/rollouts/moves.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::controller {
namespace {

using rollouts::Rollout;
using rollouts::State;

void AppendLiveEvent(const Tick& tick, const Rollout& rollout, bool enters, State& state) {
  state.Append({engine::FormatTimestamp(tick.setup.clock->Now()), enters ? "enter" : "resume",
                rollout.live, TextAt(rollout.step(rollout.live), "name"),
                enters ? "" : rollout.status});
  state.last = nullptr;
}

absl::Status FollowExposure(const Tick& tick, const Rollout& rollout, State& state) {
  std::optional<engine::Timestamp> since;
  std::optional<projections::Killed> kill;
  if (rollout.experiment != nullptr) {
    ASSIGN_OR_RETURN(since, tick.StartOfRun(rollout.experiment->name));
    ASSIGN_OR_RETURN(kill, tick.KillOf(rollout.experiment->name));
  }
  const rollouts::Exposure next =
      NextExposure(rollout, state, since, kill ? std::optional(kill->at) : std::nullopt,
                   tick.setup.clock->Now());
  // What was found and proposed for the last treatment does not hold for a new one.
  if (state.exposure && !next.Continues(*state.exposure) && !next.treatment.empty() &&
      state.halted.empty()) {
    state.last = nullptr;
    if (GUARD_AGAINST("rollout.proposes-afresh", !state.done.empty())) {
      AppendLiveEvent(tick, rollout, /*enters=*/false, state);
    }
  }
  state.exposure = next;
  return absl::OkStatus();
}

// Records what people have merged or killed since the last tick.
absl::Status FollowPolicy(Tick& tick, const Rollout& rollout, State& state) {
  const std::size_t events = state.history.size();
  const std::optional<rollouts::Exposure> exposure = state.exposure;
  const bool enters = GUARD_AGAINST("rollout.enters", !state.IsAt(rollout));
  if (enters || !GUARD("rollout.resumes", state.halted.empty() || rollout.status == "active")) {
    AppendLiveEvent(tick, rollout, enters, state);
  }
  if (rollout.live >= 0 || exposure) {
    RETURN_IF_ERROR(FollowExposure(tick, rollout, state));
  }
  return state.history.size() == events && state.exposure == exposure
             ? absl::OkStatus()
             : tick.records.Commit({WriteOf(state)});
}

// The served policy can lag behind its repository. An advance must not undo a newer decision.
absl::Status CheckBaseIsNotAhead(const Rollout& served, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto base, policy::Load(directory));
  ASSIGN_OR_RETURN(const Rollout there, rollouts::ReadRollout(*base, served.name));
  const bool is_ahead = there.has_ended() || there.status == "paused" || there.live > served.live;
  return GUARD("rollout.base-ahead", !is_ahead)
             ? absl::OkStatus()
             : absl::FailedPreconditionError(
                   "the rollout has moved on in the base branch, and this server has not loaded "
                   "that yet");
}

// A Finding is what one tick concludes about the live step.
struct Finding {
  std::string verdict;  // It is the verdict of the event, or empty if none is due.
  std::string reason;
  std::string source = {};
  std::vector<rollouts::StepGate> gates = {};
  JsonValue decision = nullptr;

  bool halts() const { return verdict == "rollback" || verdict == "pause"; }
  bool moves() const { return halts() || verdict == "advance" || verdict == "complete"; }
};

absl::StatusOr<proposals::PullRequest> MovePullRequest(const Tick& tick, const Rollout& rollout,
                                                       const Finding& finding) {
  using rollouts::Verb;
  const Verb stop = finding.verdict == "pause" ? Verb::kPause : Verb::kRollBack;
  ASSIGN_OR_RETURN(const rollouts::Move move,
                   PlanMove(rollout, finding.halts() ? stop : Verb::kAdvance));
  proposals::PullRequest request{
      .branch_prefix = move.branch_prefix,
      .intent = {},
      .title = move.title,
      .body = absl::StrFormat("The controller proposes this change: %s\n\n%s%s\nPolicy: `%s`\n",
                              proposals::CodeSpan(move.title),
                              proposals::CodeBlock(finding.reason, "text"),
                              MoveInMarkdown(move, finding.gates), tick.policy.digest),
      .edits = move.edits};
  if (finding.halts()) {
    request.new_errors = proposals::NewErrors::kAllow;
  } else {
    request.check_base = std::bind_front(CheckBaseIsNotAhead, rollout);
  }
  return request;
}

absl::Status ReactToFinding(Tick& tick, const Rollout& rollout, const State& state,
                            const Finding& finding) {
  Reaction reaction{.rollout = rollout.name,
                    .experiment = TextAt(rollout.json, "experiment"),
                    .axis = TextAt(rollout.json, "axis"),
                    .verdict = finding.verdict,
                    .reason = finding.reason,
                    .report = MapAt(finding.decision, "report"),
                    .source = finding.source,
                    .halts = finding.halts(),
                    .done = state.DoneInStep(),
                    .step_index = rollout.live,
                    .step_name = TextAt(rollout.step(rollout.live), "name"),
                    .evaluation = finding.decision};
  if (finding.moves()) {
    reaction.pull_request = MovePullRequest(tick, rollout, finding);
  }
  reaction.asks_kill =
      rollout.experiment != nullptr &&
      GUARD("rollout.kills-traffic", finding.verdict == "rollback" && reaction.axis == "traffic");
  return SubmitGoverned(tick, std::move(reaction));
}

absl::Status ReadMetrics(const Tick& tick, const Rollout& rollout, rollouts::StepEvidence& known) {
  ASSIGN_OR_RETURN(const auto plan, PlanOfLiveStep(rollout, known));
  if (plan) {
    ASSIGN_OR_RETURN(known.report, tick.Evaluate(*plan));
  }
  return absl::OkStatus();
}

// A scorecard can fail the step even if the metrics cannot be read. `metrics` gets that error.
Finding JudgeGates(const Tick& tick, const Rollout& rollout, const State& state,
                   absl::Status& metrics) {
  rollouts::StepEvidence known = RecordedEvidence(rollout, state, tick.setup.clock->Now());
  known.report.reset();  // Only fresh metrics decide.
  metrics = ReadMetrics(tick, rollout, known);
  auto gates = GatesOf(rollout, tick.setup.policy_directory, known);
  const auto review = governance::AdvanceReview::In(tick.records.view(), rollout, known.now);
  rollouts::NextAction next = review.Decide(rollout, gates, known);
  if (!metrics.ok() && next.action == "hold") {
    next.reason = engine::MessageOf(metrics);
  }
  const rollouts::StepGate* failed = FailedGate(gates);
  const char* waiting = governance::VerdictOfHold(next, gates);
  return {next.action == "hold" ? waiting : next.action, next.reason,
          failed == nullptr ? "" : failed->source, gates, DecisionJson(next, gates, known)};
}

bool JudgesLiveMetrics(const Rollout& rollout) {
  const auto plan = PlanOfLiveStep(rollout).value_or(std::nullopt);
  return plan && !ExposedTreatment(rollout).empty() &&
         std::ranges::all_of(plan->guardrails,
                             [](const evidence::Goal& goal) { return IsMoreBetter(goal).ok(); });
}

// A halt answers only the failure that caused it, and only in its own run.
Cover CoverOfHalt(const Tick& tick, const Rollout& rollout, const State& state) {
  const auto halt =
      std::find_if(state.history.rbegin(), state.history.rend(),
                   [](const rollouts::HistoryEntry& entry) { return entry.event == "halt"; });
  if (engine::ParseTimestamp(halt->at) <
      tick.StartOfRun(rollout.experiment->name).value_or(std::nullopt)) {
    return {};
  }
  const auto report = evidence::Report::Decode(CanonicalJson(ValueAt(state.last, "report")));
  const std::string primary = TextAt(rollout.experiment->json, "metrics.primary.metric");
  return {state.halted == "rollback" && state.halt_source == evidence::kGateway &&
              TextAt(rollout.json, "axis") == "traffic",
          state.halt_source, report.ok() ? report->FailedMetric(primary) : ""};
}

}  // namespace

Cover CoverOf(const Tick& tick, const std::string& name) {
  const auto rollout = rollouts::ReadRollout(tick.policy, name);
  const auto state = LoadState(tick.records, name);
  if (!rollout.ok() || !state.ok()) {
    return {};
  }
  return state->halted.empty() || !state->IsAt(*rollout) ? Cover{JudgesLiveMetrics(*rollout)}
                                                         : CoverOfHalt(tick, *rollout, *state);
}

absl::Status TickRollout(Tick& tick, const std::string& name) {
  ASSIGN_OR_RETURN(const Rollout rollout, rollouts::ReadRollout(tick.policy, name));
  ASSIGN_OR_RETURN(State state, LoadState(tick.records, name));
  RETURN_IF_ERROR(FollowPolicy(tick, rollout, state));
  // Approvals must not come back when somebody sets an aborted rollout to `active` again.
  const Write removal{Stream::kDocuments, {governance::kRolloutApprovalsKind, name}, std::nullopt};
  if (rollout.has_ended() &&
      tick.records.Find(removal.stream, removal.id).value_or(std::nullopt).has_value()) {
    return tick.records.Commit({removal});
  }
  if (rollout.status != "active") {
    return absl::OkStatus();
  }
  // This comes before the kill list, which may show the kill of this very halt.
  if (GUARD_AGAINST("rollout.halt-stands", !state.halted.empty())) {
    return ReactToFinding(tick, rollout, state,
                          {state.halted, state.halt_reason, state.halt_source, {}, state.last});
  }
  ASSIGN_OR_RETURN(const auto kill, tick.KillOf(TextAt(rollout.json, "experiment")));
  absl::Status status;
  Finding finding;
  if (GUARD("rollout.holds-killed", !kill)) {
    finding = JudgeGates(tick, rollout, state, status);
  } else {
    finding = {"killed", "the rollout holds while its experiment is killed: " + kill->reason};
    finding.decision = rollouts::DecisionJson({"hold", finding.reason});
  }
  if (!finding.halts()) {
    state.last = finding.decision;
    state.last_at = engine::FormatTimestamp(tick.setup.clock->Now());
    tick.records.Defer(WriteOf(state));
  }
  if (!finding.verdict.empty()) {
    status.Update(ReactToFinding(tick, rollout, state, finding));
  }
  return status;
}

}  // namespace api::controller
