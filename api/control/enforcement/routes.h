// The routes of enforcement. Both answer from a proven view.

#pragma once

#include "api/control/devices/handlers.h"
#include "api/control/enforcement/bearers.h"

namespace api {

class BudgetService;

// flags.cc: POST /ofrep/v1/evaluate/flags, and the same with a key.
void AddFlagRoutes(Host& host, Provisioning provisioning);
// proxy_check.cc: /api/v1/gateway/check.
void AddProxyCheckRoute(Host& host, const Fleet& fleet, BudgetService& budgets, Bearers& bearers);

}  // namespace api
