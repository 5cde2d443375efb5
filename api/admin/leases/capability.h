// PUT and DELETE of /api/v1/leases/{name} (docs/internals/coordination.md).

#pragma once

#include "api/dispatch/host.h"

namespace api {

void InstallLeases(Host& host);

}  // namespace api
