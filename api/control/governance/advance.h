// Applies freezes and quorums to the next step of a rollout. Never blocks.

#pragma once

#include "api/control/governance/freeze.h"
#include "api/control/governance/quorum.h"
#include "api/policy/rollouts/gates.h"

namespace api::governance {

// A document of this kind is named after a rollout, and has the approvals of its next step.
inline constexpr char kRolloutApprovalsKind[] = "rollout-approvals";

struct AdvanceReview {
  // Knows the policy and `incident`, and so has no approvals.
  static AdvanceReview Of(const rollouts::Rollout& rollout, engine::Timestamp now,
                          const Incident& incident);
  // Also knows the store. Approvals that cannot be read are missing, and `status` says why.
  static AdvanceReview In(const engine::View& view, const rollouts::Rollout& rollout,
                          engine::Timestamp now);

  // Decides as rollouts::DecideNext does, but holds an advance that is frozen or lacks its quorum.
  // It updates the gate `approval`, and adds the gate `freeze` if nothing else holds the rollout.
  rollouts::NextAction Decide(const rollouts::Rollout& rollout,
                              std::vector<rollouts::StepGate>& gates,
                              const rollouts::StepEvidence& known) const;
  // Fails with kFailedPrecondition if the advance is frozen or lacks its quorum.
  absl::Status Check() const;
  // Returns the schema `RolloutApprovals`.
  JsonObject ToJson(const rollouts::Rollout& rollout) const;

  policy::ChangeTarget target;
  FreezeStatus freeze;
  // The key from `In` begins with the key from `Of`, and also names the rollout's run.
  Ballot ballot;
  absl::Status status = absl::OkStatus();
};

// Returns the verdict of the event for a rollout that holds, or the empty text if none is due.
const char* VerdictOfHold(const rollouts::NextAction& next,
                          const std::vector<rollouts::StepGate>& gates);

}  // namespace api::governance
