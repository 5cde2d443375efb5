// Renders the answer of GET /api/v1/releases.

#pragma once

#include <string>
#include <vector>

#include "api/control/releases/ring_state.h"
#include "projections/devices/reports.h"

namespace api::releases {

// `states` has one item for each of `rings`. The call visits every host, so it belongs on a worker.
std::string ListJson(const std::string& registry, const std::vector<std::string>& rings,
                     const std::vector<RingState>& states,
                     const std::vector<const schemas::HostReport*>& reports);

}  // namespace api::releases
