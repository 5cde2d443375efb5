// Judges one rollout and submits what follows from its gates (docs/rollouts.md).

#pragma once

#include "api/control/controller/tick.h"

namespace api::controller {

// Works for any status. After an error the rollout's pending effects stay. After a success, those
// that it did not submit again are withdrawn.
absl::Status TickRollout(Tick& tick, const std::string& name);

}  // namespace api::controller
