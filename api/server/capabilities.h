// The capabilities of the server (api/dispatch/host.h). A new one is added here.

#pragma once

#include <tuple>

#include "api/control/budgets/capability.h"
#include "api/control/capability.h"
#include "api/control/console/capability.h"
#include "api/control/console/self_service.h"
#include "api/control/controller/capability.h"
#include "api/control/export/capability.h"
#include "api/control/fleet/capability.h"
#include "api/control/fleet/scripts.h"
#include "api/control/people/capability.h"
#include "api/control/policy/capability.h"
#include "api/control/releases/capability.h"
#include "api/control/requests/capability.h"
#include "api/control/scim/capability.h"
#include "api/control/shared/evidence_flags.h"
#include "api/control/shared/gateway_flags.h"
#include "api/control/tokens/capability.h"
#include "api/feed/capability.h"
#include "api/openapi/capability.h"
#include "api/resources/capability.h"
#include "api/server/credentials.h"
#include "api/server/maintenance/capability.h"

namespace api {

// They are installed in this order, and each may use the parts of those before it. Control is
// early, so that `--expect-head` refuses a store before background work changes it.
using Capabilities =
    std::tuple<CredentialsCapability, GatewayCapability, ControlCapability, EvidenceCapability,
               PolicyCapability, PortalCapability, ReleasesCapability, ScimCapability,
               FleetCapability, PeopleCapability, RequestsCapability, TokensCapability,
               BudgetsCapability, ExportCapability, SelfServiceCapability, ConsoleCapability,
               ResourcesCapability, FeedCapability, OpenApiCapability, MaintenanceCapability,
               ControllerCapability>;

void ForEachCapability(Capabilities& capabilities, auto visit) {
  std::apply([&visit](auto&... capability) { (visit(capability), ...); }, capabilities);
}

}  // namespace api
