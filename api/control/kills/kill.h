// The handlers that kill, unkill and show the kill list. Errors are `{"error": "..."}`.

#pragma once

#include "api/control/shared/setup.h"
#include "api/dispatch/route.h"

namespace api {

// Experiments and toggles share one kill list. Toggles get a prefix that no experiment can have.
struct KillTarget {
  std::string_view noun;    // The member of the answer.
  std::string_view prefix;  // In the list.
};
inline constexpr KillTarget kExperiment{"experiment", ""};
inline constexpr KillTarget kToggle{"toggle", "toggle:"};

Prepared PrepareKill(ControlSetup setup, KillTarget target, bool killed, const Call& call);
Response ShowKillList(const Call& call, const ProvenView& view);

}  // namespace api
