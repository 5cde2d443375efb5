// Sends a view as a snapshot, a block at a time. A whole copy could use up the memory of the last
// replica that has the state.

#pragma once

#include <memory>

#include "api/http/response.h"
#include "engine/state/view.h"

namespace api {

// The body has a thread of its own. After a failure it ends early, which a snapshot's reader sees.
std::shared_ptr<BodySource> MakeStateBody(engine::ViewPtr view);

}  // namespace api
