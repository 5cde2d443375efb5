// The functions behind the routes of capability.cc. Errors are `{"error": "..."}`.

#pragma once

#include "api/dispatch/route.h"

namespace api {

// Experiments and toggles share one kill list. Toggles get a prefix that no experiment can have.
struct KillTarget {
  std::string_view noun;    // The member of the answer.
  std::string_view prefix;  // In the list.
};
inline constexpr KillTarget kExperiment{"experiment", ""};
inline constexpr KillTarget kToggle{"toggle", "toggle:"};

// kill.cc
Prepared PrepareKill(KillTarget target, bool killed, const Call& call);
Response ShowKillList(const Call& call, const ProvenView& view);
// audit.cc. REQUIRES of ListAudit: CheckAuditQuery has passed.
std::optional<Response> CheckAuditQuery(const Call& call);
ReadAnswer ListAudit(Store& store, const Call& call, const LatestView& view);
// streams.cc
ReadAnswer ListStreams(Store& store, const Call& call, const LatestView& view);

}  // namespace api
