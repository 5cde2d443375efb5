// The transactions of decisions and effects. Each is a CommitStep. Thread-safe; never blocks.
//
// A request that has a pending effect is pending: whatever decides it also ends the effect.

#pragma once

#include "api/control/requests/work.h"
#include "api/control/shared/provisioning.h"
#include "api/dispatch/commit.h"
#include "api/policy/policy.h"
#include "projections/people/effects.h"
#include "projections/people/requests.h"

namespace api {

// Returns the refusal if `actor` cannot approve, deny or withdraw the request, as `action` says.
std::optional<Response> RefuseDecision(const std::optional<projections::AccessRequest>& request,
                                       const std::string& action, const std::string& actor);

// Stores the intent to do `work`, or takes up the pending one of its subject. Sets `effect`.
absl::StatusOr<StepDecision> BeginEffect(const EffectWork& work,
                                         projections::RequestedEffect& effect,
                                         const engine::DecideContext& context);

// Counts another attempt of `effect` and goes on, if it is due. It is abandoned if it is overdue,
// if its person was revoked, if the requester has left, if `org` no longer offers the item, if it
// is frozen, or if it lacks its quorum.
absl::StatusOr<StepDecision> BeginRetry(const policy::Policy& org, Provisioning provisioning,
                                        projections::RequestedEffect& effect,
                                        const engine::DecideContext& context);

// Stores the audit entry, the decision if it is one, and the end of the effect. `effect_id` and
// `url` are empty for a decision without a pull request. Superseded proposals are abandoned.
absl::StatusOr<StepDecision> CompleteWork(const EffectWork& work, const std::string& effect_id,
                                          const std::string& url, bool is_retry,
                                          const engine::DecideContext& context);

// Stores `effect` after a failed attempt, or erases it, unless it has ended meanwhile.
absl::StatusOr<StepDecision> FailEffect(projections::RequestedEffect effect, bool erase,
                                        const engine::DecideContext& context);

}  // namespace api
