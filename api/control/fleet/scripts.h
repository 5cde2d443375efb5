// The routes of the enrollment scripts and of the key that signs releases.

#pragma once

#include "api/control/shared/portal.h"
#include "api/dispatch/host.h"

namespace api {

void AddEnrollmentScripts(Host& host, const Portal& portal);

}  // namespace api
