#include "api/control/kills/kill_room.h"

#include "api/control/kills/kill_signer.h"
#include "engine/base/guard.h"
#include "engine/write/batch.h"
#include "engine/write/footprint.h"

namespace api {

bool HasRoomForKill(const projections::KillList& list, engine::Footprint& footprint) {
  // Near the limit, the other kills of the same batch matter.
  if (list.killed().size() + engine::BatchLimits().commands > kMaxKills) {
    footprint.ReadPrefix("kill/");
  }
  return GUARD("kill-list.bounded", list.killed().size() < kMaxKills);
}

}  // namespace api
