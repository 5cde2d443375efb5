// `halo freeze` lends these to `halo rollout`. One thread; blocks on the server.

#pragma once

#include "api/cli/core/command.h"
#include "api/control/governance/advance.h"

namespace api::cli {

// Adds `approve` and `approvals`.
void AddRolloutApprovals(Command& rollout);

// Reviews the user's own advance. Without --server and HALO_SERVER, it knows only the policy.
absl::StatusOr<governance::AdvanceReview> ReviewOnServer(const ServerFlags& server,
                                                         const rollouts::Rollout& rollout);

}  // namespace api::cli
