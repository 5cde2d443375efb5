// Catches a follower up on the caller's thread. Background work cannot use a lane's coalescer,
// because its event loop ends before that work does.

#pragma once

#include "engine/state/follower.h"

namespace api {

// Blocks, and fails as the journal does. If the store has another history now, the follower has
// noticed that afterwards.
absl::Status CatchUpFollower(engine::Journal& journal, engine::Follower& follower,
                             engine::Deadline deadline);

}  // namespace api
