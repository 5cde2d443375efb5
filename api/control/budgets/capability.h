// The gateways' budgets.

#pragma once

#include "api/control/shared/gateway_gate.h"

namespace api {

void InstallBudgets(Host& host, GatewayGate& gateways);

}  // namespace api
