#include "api/control/controller/governed.h"

#include "api/control/governance/advance.h"
#include "api/policy/fields.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::controller {
namespace {

absl::Status CheckGovernanceOfMove(const Tick& tick, const std::string& rollout_name,
                                   const std::string& experiment) {
  const engine::Timestamp now = tick.setup.clock->Now();
  const engine::View& view = tick.records.view();
  if (!rollout_name.empty()) {
    ASSIGN_OR_RETURN(const auto rollout, rollouts::ReadRollout(tick.policy, rollout_name));
    return governance::AdvanceReview::In(view, rollout, now).Check();
  }
  const auto freeze = governance::FreezeStatus::Of(
      policy::Governance::Of(tick.policy), governance::TargetOfExperiment(tick.policy, experiment),
      now, governance::IncidentIn(view));
  return freeze.is_frozen() ? absl::FailedPreconditionError(freeze.Explain()) : absl::OkStatus();
}

}  // namespace

absl::Status SubmitGoverned(Tick& tick, Reaction reaction) {
  if (GUARD_AGAINST("freeze.way-back",
                    !policy::IsOneOf(reaction.verdict, "promote, advance, complete"))) {
    return tick.outbox.Submit(std::move(reaction));
  }
  const auto check = std::bind_front(CheckGovernanceOfMove, std::cref(tick), reaction.rollout,
                                     reaction.experiment);
  if (!GUARD("freeze.holds-promotion", check().ok())) {
    return absl::OkStatus();
  }
  if (reaction.pull_request && reaction.pull_request->ok()) {
    auto& check_base = (*reaction.pull_request)->check_base;
    // An attempt begins with a commit, so the view has every freeze that was set before it.
    check_base = [check, inner = check_base](const std::string& directory) {
      absl::Status status = check();
      if (!GUARD("freeze.during-tick", status.ok())) {
        return status;
      }
      return inner ? inner(directory) : absl::OkStatus();
    };
  }
  return tick.outbox.Submit(std::move(reaction));
}

}  // namespace api::controller
