// SharedParts: what every capability of the control plane may use. It lives as long as the host.

#pragma once

#include "api/control/shared/flags.h"
#include "api/control/shared/provisioning.h"
#include "api/control/shared/roles.h"

namespace api {

struct SharedParts {
  Limiter& limiter;
  RefusalAudit& refusals;
  Authorizer& authorizer;
  GatewayGate& gateways;
  const Portal& portal;  // It is empty without `--portal-config`.
  const std::optional<SigningKey>& kill_key;
  const EvidenceCapability& evidence;
  Provisioning provisioning;
};

}  // namespace api
