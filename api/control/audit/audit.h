// The handler that searches the audit. Errors are `{"error": "..."}`.

#pragma once

#include "api/control/audit/audit_monitor.h"
#include "api/control/shared/setup.h"
#include "api/dispatch/route.h"

namespace api {

std::optional<Response> CheckAuditQuery(const Call& call);
// REQUIRES: CheckAuditQuery has passed.
ReadAnswer ListAudit(ControlSetup setup, Store& store, AuditMonitor& monitor, const Call& call,
                     const LatestView& view);

}  // namespace api
