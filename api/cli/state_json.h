// The state of a projection as JSON, for `halo replay --print`.

#pragma once

#include <string>

#include "engine/view.h"

namespace api::cli {

// One JSON value, not masked: see schemas/mask.h.
std::string StateJson(const engine::StreamView& stream);

}  // namespace api::cli
