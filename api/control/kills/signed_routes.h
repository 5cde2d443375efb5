// The routes of the signed kill list and of its public key.

#pragma once

#include "api/control/shared/parts.h"

namespace api {

// Without a kill key they answer 404 to everybody.
void AddSignedKillRoutes(Host& host, const SharedParts& shared);

}  // namespace api
