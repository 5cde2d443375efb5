// The routes of the incident freeze and of the approvals of rollouts.

#pragma once

#include "api/dispatch/host.h"

namespace api {

void InstallGovernance(Host& host);

}  // namespace api
