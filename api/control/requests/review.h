// Applies the policy's `governance` to access requests and proposals. Never blocks.
//
// The `review` of a request is JSON with its `ticket`, the `target` that its requester had when she
// asked, and its `approvals`.

#pragma once

#include "api/control/governance/quorum.h"
#include "api/control/requests/work.h"
#include "projections/people/requests.h"

namespace api {

// Judges the requests under one policy, which must outlive it. Without one, no rule applies.
class RequestReviewer {
 public:
  explicit RequestReviewer(const policy::Policy* org);

  // Fills in the review of a new request. Returns why it needs another ticket, or the empty text.
  std::string Open(projections::AccessRequest& request, const Caller& requester,
                   const std::string& ticket) const;
  governance::Ballot BallotOf(const projections::AccessRequest& request) const;

  // Records the caller's approval if a rule covers the request. The step goes on once the quorum is
  // met. It then stores the approval only if `stores_last`, since a step that writes under an
  // Idempotency-Key must give the answer. Sets `ballot`.
  absl::StatusOr<StepDecision> Approve(const Call& call, const std::string& id, bool stores_last,
                                       governance::Ballot& ballot,
                                       const engine::DecideContext& context) const;

 private:
  const policy::Policy* org_;
  policy::Governance section_;
};

JsonValue ReviewOf(const projections::AccessRequest& request);

// Returns why `work` is frozen, or the empty text. Without `org`, it knows only the incident
// freeze.
std::string FreezeOnWork(const policy::Policy* org, const EffectWork& work,
                         const engine::DecideContext& context);

}  // namespace api
