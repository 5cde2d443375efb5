// SharedParts: what every capability of the control plane may use. It lives as long as the host.

#pragma once

#include "api/control/shared/gateway_gate.h"
#include "api/control/shared/kill_key.h"
#include "api/control/shared/portal.h"
#include "api/control/shared/provisioning.h"
#include "api/control/shared/roles.h"

namespace api {

struct SharedParts {
  Limiter& limiter;
  RefusalAudit& refusals;
  Authorizer& authorizer;
  GatewayGate& gateways;
  const Portal& portal;  // It is empty without `--portal-config`.
  const std::optional<KillKey>& kill_key;
  Provisioning provisioning;
};

}  // namespace api
