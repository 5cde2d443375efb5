// The state of a projection as JSON, for `halo replay --print`.

#pragma once

#include <string>

#include "engine/state/view.h"
#include "schemas/mask.h"

namespace api::cli {

// Returns one JSON value with secrets masked. A keyed stream without a form of its own is an object
// with the newest record of each live key, which this reads from `journal`.
absl::StatusOr<std::string> StateJson(engine::Journal& journal, const engine::StreamView& stream,
                                      const schemas::SensitiveWords& sensitive);

}  // namespace api::cli
