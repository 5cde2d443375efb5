// Posture: whether all of a user's devices are in order. It is never compliant on a partial view.

#pragma once

#include <string>

#include "api/control/devices/handlers.h"
#include "api/control/devices/view.h"

namespace api {

struct Posture {
  std::string reason = {};  // Empty: compliant.
  bool is_known = true;

  JsonObject ToJson() const;
};

// Answers with `show`: at once, or on a worker if the release registry has to be asked first.
ReadAnswer WithPosture(const Fleet& fleet, const Call& call, const FleetView& state,
                       const std::string& canonical_user,
                       const std::function<Response(const Posture&)>& show);

// Returns nothing if the release registry has to be asked first.
std::optional<Posture> PeekPosture(const Fleet& fleet, const Call& call, const FleetView& state,
                                   const std::string& canonical_user);

// These two block if they have to ask the release registry.
Posture PostureOfUser(const Fleet& fleet, const Call& call, const FleetView& state,
                      const std::string& canonical_user);
Posture PostureOfDevice(const Fleet& fleet, const Call& call, const FleetView& state,
                        const schemas::Device& device);

// GET /api/v1/gateway/posture.
Route PostureRoute(const Fleet& fleet);

}  // namespace api
