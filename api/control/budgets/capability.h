// The gateways' budgets.

#pragma once

#include "api/control/shared/gateway_gate.h"
#include "api/policy/watcher.h"

namespace api {

class BudgetService;

inline constexpr char kBudgetUsagePath[] = "/api/v1/gateway/budget/usage";

// `watcher` is null on a server without a policy.
BudgetService& InstallBudgets(Host& host, GatewayGate& gateways, policy::Watcher* watcher);

}  // namespace api
