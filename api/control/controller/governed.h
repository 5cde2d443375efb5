// Keeps the controller from proposing what is frozen or lacks its quorum. Never blocks.

#pragma once

#include "api/control/controller/tick.h"

namespace api::controller {

// Submits the reaction, unless it promotes or advances and may not do so now. Its pull request is
// checked again at each attempt, because a freeze can begin during a tick.
absl::Status SubmitGoverned(Tick& tick, Reaction reaction);

}  // namespace api::controller
