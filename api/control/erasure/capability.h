// Erasure of a person (docs/erasure.md): the routes for two admins, and the work that follows.

#pragma once

#include "api/dispatch/host.h"

namespace api {

class Sessions;

void InstallErasure(Host& host, const Sessions& sessions);

}  // namespace api
