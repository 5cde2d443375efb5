// The settings of the server's capabilities (api/dispatch/host.h), and their installation.

#pragma once

#include <tuple>

#include "api/admin/store/capability.h"
#include "api/control/audit/capability.h"
#include "api/control/audit/export/capability.h"
#include "api/control/controller/capability.h"
#include "api/control/devices/capability.h"
#include "api/control/kills/capability.h"
#include "api/control/people/capability.h"
#include "api/control/policy/capability.h"
#include "api/control/recovery/capability.h"
#include "api/control/releases/capability.h"
#include "api/control/scim/capability.h"
#include "api/control/service_tokens/capability.h"
#include "api/control/shared/flags.h"
#include "api/control/tokens/capability.h"
#include "api/feed/capability.h"
#include "api/resources/capability.h"
#include "api/server/credentials.h"
#include "api/server/maintenance/capability.h"
#include "api/server/maintenance/retention.h"

namespace api {

// The order is that of the flags in `--help`.
using Capabilities =
    std::tuple<CredentialsCapability, GatewayCapability, KillsCapability, AuditCapability,
               EvidenceCapability, PolicyCapability, PortalCapability, ReleasesCapability,
               ScimCapability, FleetCapability, PeopleCapability, TokensCapability,
               ServiceTokensCapability, ExportCapability, ResourcesCapability, FeedCapability,
               MaintenanceCapability, RetentionCapability, RecoveryCapability, SavedStateCapability,
               ControllerCapability>;

void ForEachCapability(Capabilities& capabilities, auto visit) {
  std::apply([&visit](auto&... capability) { (visit(capability), ...); }, capabilities);
}

// Installs everything that a server runs. Returns the policy's watcher, or null if there is none.
absl::StatusOr<policy::Watcher*> InstallCapabilities(const Capabilities& settings, Host& host);

}  // namespace api
