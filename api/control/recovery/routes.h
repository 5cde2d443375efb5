// The routes under /api/v1/recovery.

#pragma once

#include "api/control/recovery/redo.h"
#include "api/dispatch/host.h"

namespace api::recovery {

void AddRecoveryRoutes(Host& host, const RedoRules& rules);

}  // namespace api::recovery
