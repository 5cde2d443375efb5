// The web console, and the routes that show what a user has and may ask for.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct Fleet;
struct SharedParts;

// `policy` is null without a policy directory.
void InstallConsole(Host& host, const Fleet& fleet, policy::Source* policy);
void AddSelfServiceRoutes(Host& host, const SharedParts& shared, bool is_login_off);

}  // namespace api
