// The tokens of model gateways. Other capabilities add the routes that they open.

#pragma once

#include "api/control/shared/gateway_gate.h"

namespace api {

struct GatewayCapability {
  GatewayTokens tokens;

  std::vector<Flag> Flags();
  GatewayGate& Install(Host& host, Limiter& limiter) const;
};

}  // namespace api
