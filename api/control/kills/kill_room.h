// Bounds the kill list for operators and for the controller alike.

#pragma once

#include "projections/kill_list.h"

namespace api {

// Says whether one more name fits. Call it under the journal's lock. Never blocks.
bool HasRoomForKill(const projections::KillList& list, engine::Footprint& footprint);

}  // namespace api
