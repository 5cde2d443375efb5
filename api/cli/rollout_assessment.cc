#include "api/cli/rollout_assessment.h"

#include "api/cli/storage.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/follower.h"
#include "projections/all.h"

namespace api::cli {
namespace {

absl::StatusOr<rollouts::State> RecordedState(const RolloutFlags& flags) {
  if (!flags.server.url.empty()) {
    ASSIGN_OR_RETURN(const JsonValue view, FetchRollout(flags));
    if (const JsonValue& state = ValueAt(view, "state"); state.is_object()) {
      return rollouts::State::Parse(flags.name, CanonicalJson(state));
    }
  } else if (!flags.data_dir.empty()) {
    ASSIGN_OR_RETURN(const auto store, OpenStore({flags.data_dir, ""}));
    engine::Follower follower(projections::MainProjections());
    RETURN_IF_ERROR(follower.Replay(store->journal(), std::nullopt, engine::Deadline::Infinite()));
    return rollouts::State::In(*follower.view(), flags.name);
  }
  return rollouts::State{flags.name};
}

}  // namespace

absl::StatusOr<JsonValue> FetchRollout(const RolloutFlags& flags) {
  ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
  ASSIGN_OR_RETURN(JsonValue view,
                   HavingMember("timeline", CallServer(flags.server, "rollouts/" + name)));
  if (const std::string error = TextAt(view, "stateError"); !error.empty()) {
    return absl::DataLossError("the state of rollout " + flags.name + " is damaged: " + error);
  }
  return view;
}

absl::StatusOr<Assessment> Assess(const RolloutFlags& flags, const rollouts::Rollout& rollout,
                                  const std::string& directory) {
  Assessment assessment;
  ASSIGN_OR_RETURN(assessment.state, RecordedState(flags));
  const rollouts::State& state = assessment.state;
  const bool is_recorded = rollout.live >= 0 && state.IsAt(rollout);
  rollouts::StepEvidence known{engine::SystemClock().Now()};
  if (is_recorded) {
    known.entered_at = engine::ParseTimestamp(state.entered_at);
    const JsonValue& last = ValueAt(state.last, "report");
    if (const auto report = evidence::Report::Decode(CanonicalJson(last)); report.ok()) {
      known.report = *report;
    }
  }
  if (!flags.clickhouse.url.empty()) {
    ASSIGN_OR_RETURN(const auto plan, PlanOfLiveStep(rollout));
    ASSIGN_OR_RETURN(const auto source, evidence::OpenClickHouse(flags.clickhouse));
    if (plan) {
      ASSIGN_OR_RETURN(known.report, evidence::Evaluate(*plan, *source, known.now));
    }
  }
  assessment.gates = GatesOf(rollout, directory, known);
  const bool has_halted = is_recorded && !state.halted.empty();
  if (FailedGate(assessment.gates) == nullptr && GUARD_AGAINST("cli.halt", has_halted)) {
    assessment.gates.push_back({"halt", rollouts::GateStatus::kFail, state.halt_reason});
  }
  assessment.decision =
      DecisionJson(DecideNext(rollout, assessment.gates, known), assessment.gates, known);
  return assessment;
}

}  // namespace api::cli
