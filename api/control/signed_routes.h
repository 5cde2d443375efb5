// The routes of the signed kill list and of its public key.

#pragma once

#include "api/dispatch/host.h"

namespace api {

// If the host has no KillKey, they answer 404 to everybody.
void AddSignedKillRoutes(Host& host);

}  // namespace api
