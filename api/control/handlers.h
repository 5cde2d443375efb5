// The functions behind the routes of capability.cc. Errors are `{"error": "..."}`.

#pragma once

#include "api/control/audit_monitor.h"
#include "api/control/shared/parts.h"
#include "api/dispatch/route.h"

namespace api {

// Experiments and toggles share one kill list. Toggles get a prefix that no experiment can have.
struct KillTarget {
  std::string_view noun;    // The member of the answer.
  std::string_view prefix;  // In the list.
};
inline constexpr KillTarget kExperiment{"experiment", ""};
inline constexpr KillTarget kToggle{"toggle", "toggle:"};

struct ControlSetup {
  bool has_kill_key = false;
  bool has_gateway_token = false;

  static ControlSetup Of(const SharedParts& shared) {
    return {shared.kill_key.has_value(), shared.gateways.HasTokens()};
  }

  // A server without any setting for a fleet keeps a plain, unsigned list of any names.
  bool ServesFleet(const Call& call) const {
    return has_kill_key || has_gateway_token || call.policy.is_configured;
  }
};

// kill.cc
Prepared PrepareKill(ControlSetup setup, KillTarget target, bool killed, const Call& call);
Response ShowKillList(const Call& call, const ProvenView& view);
// audit.cc. REQUIRES of ListAudit: CheckAuditQuery has passed.
std::optional<Response> CheckAuditQuery(const Call& call);
ReadAnswer ListAudit(ControlSetup setup, Store& store, AuditMonitor& monitor, const Call& call,
                     const LatestView& view);
// streams.cc
ReadAnswer ListStreams(Store& store, const Call& call, const LatestView& view);

}  // namespace api
