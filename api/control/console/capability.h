// The web console.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct Fleet;

// `policy` is null without a policy directory.
void InstallConsole(Host& host, const Fleet& fleet, policy::Source* policy);

}  // namespace api
