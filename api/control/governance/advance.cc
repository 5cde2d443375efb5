#include "api/control/governance/advance.h"

#include <absl/strings/str_format.h>

#include "api/common/stored_json.h"
#include "api/identity/secrets.h"
#include "api/policy/evidence/run.h"
#include "api/policy/rollouts/state.h"
#include "engine/base/guard.h"
#include "projections/documents.h"

namespace api::governance {
namespace {

using rollouts::GateStatus;
using rollouts::Rollout;
using rollouts::StepGate;

policy::ChangeTarget TargetOfAdvance(const Rollout& rollout) {
  const bool completes = rollout.live + 1 >= rollout.step_count();
  const JsonValue& step = rollout.step(completes ? rollout.live : rollout.live + 1);
  policy::NameSet rings = {TextAt(step, "ring")};
  if (!rollouts::IsRingWide(step)) {
    rings.merge(TargetOfExperiment(rollout.policy, TextAt(rollout.json, "experiment")).rings);
  }
  // The completion moves the gateway's alias, which serves every ring.
  if (GUARD_AGAINST("freeze.alias", completes && TextAt(rollout.json, "axis") == "traffic")) {
    for (const policy::Ring& ring : rollout.policy.rings) {
      rings.insert(ring.name);
    }
  }
  return policy::ChangeTarget::OfRings(rollout.policy, std::move(rings));
}

// The key covers what the advance ships and to whom.
std::string KeyOfAdvance(const Rollout& rollout, const policy::ChangeTarget& target) {
  JsonArray parts{ValueAt(rollout.json, "axis"), ValueAt(rollout.json, "change"),
                  ValueAt(rollout.json, "experiment"), rollout.step(rollout.live + 1)};
  parts.push_back(JsonArray(target.rings.begin(), target.rings.end()));
  if (rollout.experiment != nullptr) {
    parts.emplace_back(evidence::TreatmentDigest(rollout.policy, *rollout.experiment));
  }
  return absl::StrFormat("%s/%s/%.32s", rollout.name, TextOr(rollout.json, "step", "-"),
                         TokenHash(CanonicalJson(parts)));
}

// Approvals end with a halt, and do not come back when the rollout returns to their step.
std::string RunOfLiveStep(const rollouts::State& state, const Rollout& rollout) {
  std::string run;
  for (const rollouts::HistoryEntry& entry : state.history) {
    if (entry.event == "halt" || (entry.event == "enter" && entry.index != rollout.live)) {
      run = "-" + TokenHash(entry.hash).substr(0, 12);
    }
  }
  return run;
}

}  // namespace

AdvanceReview AdvanceReview::Of(const Rollout& rollout, engine::Timestamp now,
                                const Incident& incident) {
  const auto section = policy::Governance::Of(rollout.policy);
  const policy::ChangeTarget target = TargetOfAdvance(rollout);
  AdvanceReview review{target, FreezeStatus::Of(section, target, now, incident),
                       Ballot::For(section, target)};
  review.ballot.key = KeyOfAdvance(rollout, target);
  return review;
}

AdvanceReview AdvanceReview::In(const engine::View& view, const Rollout& rollout,
                                engine::Timestamp now) {
  AdvanceReview review = Of(rollout, now, IncidentIn(view));
  const auto state = rollouts::State::In(view, rollout.name);
  const auto documents = engine::ImageIn<projections::Documents>(view);
  if (!state.ok() || !documents.ok()) {
    review.status = state.ok() ? documents.status() : state.status();
    return review;
  }
  Ballot& ballot = review.ballot;
  ballot.key += RunOfLiveStep(*state, rollout);
  if (const auto* document = (*documents)->Find({kRolloutApprovalsKind, rollout.name})) {
    ballot.approvals = ApprovalsIn(ParseStoredJson(document->body));
    std::erase_if(ballot.approvals, [&](const Approval& one) { return one.key != ballot.key; });
  }
  return review;
}

rollouts::NextAction AdvanceReview::Decide(const Rollout& rollout, std::vector<StepGate>& gates,
                                           const rollouts::StepEvidence& known) const {
  const Quorum quorum = ballot.Count();
  const auto plain = std::ranges::find(gates, std::string("approval"), &StepGate::name);
  if (!ballot.rules.empty() && !rollout.has_ended()) {
    StepGate& gate = plain == gates.end() ? gates.emplace_back() : *plain;
    gate = {"approval", quorum.is_met ? GateStatus::kPass : GateStatus::kPending, quorum.summary};
  } else if (plain != gates.end() && !ballot.approvals.empty()) {
    *plain = {"approval", GateStatus::kPass,
              "approved by " + ballot.approvals.front().by + quorum.summary};
  }
  rollouts::NextAction next = DecideNext(rollout, gates, known);
  const bool advances = next.action == "advance" || next.action == "complete";
  if ((advances || next.awaits_approval) && !GUARD("quorum.holds-rollout", quorum.is_met)) {
    return {"hold",
            absl::StrFormat("the next step waits for `halo rollout approve %s`: %s", rollout.name,
                            quorum.summary),
            true};
  }
  if (advances && GUARD_AGAINST("freeze.holds-rollout", freeze.is_frozen())) {
    gates.push_back({"freeze", GateStatus::kPending, freeze.Explain()});
    return {"hold", freeze.Explain()};
  }
  return next;
}

absl::Status AdvanceReview::Check() const {
  if (freeze.is_frozen()) {
    return absl::FailedPreconditionError(freeze.Explain());
  }
  const Quorum quorum = ballot.Count();
  return quorum.is_met ? absl::OkStatus()
                       : absl::FailedPreconditionError("approvals are missing: " + quorum.summary);
}

JsonObject AdvanceReview::ToJson(const Rollout& rollout) const {
  const JsonObject reached{{"rings", JsonArray(target.rings.begin(), target.rings.end())},
                           {"units", JsonArray(target.units.begin(), target.units.end())}};
  JsonObject json{{"rollout", rollout.name},
                  {"step", TextAt(rollout.json, "step")},
                  {"key", ballot.key},
                  {"target", reached},
                  {"approvals", ApprovalsJson(ballot.approvals)},
                  {"freeze", freeze.ToJson()}};
  if (!ballot.rules.empty()) {
    json["quorum"] = ballot.Count().json;
  }
  return json;
}

const char* VerdictOfHold(const rollouts::NextAction& next, const std::vector<StepGate>& gates) {
  if (next.awaits_approval) {
    return "awaiting_approval";
  }
  return !gates.empty() && gates.back().name == "freeze" ? "frozen" : "";
}

}  // namespace api::governance
