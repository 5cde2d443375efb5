// The capabilities of the server (api/capability/host.h). A new one is added here.

#pragma once

#include <tuple>

#include "api/budgets/capability.h"
#include "api/console/capability.h"
#include "api/control/capability.h"
#include "api/controller/capability.h"
#include "api/evidence/capability.h"
#include "api/export/capability.h"
#include "api/feed/capability.h"
#include "api/fleet/capability.h"
#include "api/gateway/capability.h"
#include "api/maintenance/capability.h"
#include "api/openapi/capability.h"
#include "api/people/capability.h"
#include "api/policy_routes/capability.h"
#include "api/portal/capability.h"
#include "api/releases/capability.h"
#include "api/requests/capability.h"
#include "api/resources/capability.h"
#include "api/scim/capability.h"
#include "api/self_service/capability.h"
#include "api/server/credentials.h"
#include "api/tokens/capability.h"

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
