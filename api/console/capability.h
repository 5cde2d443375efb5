// The web console, and the routes that show what a user has and may ask for.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct Fleet;
struct SharedParts;

// The console depends on these settings of other capabilities.
struct ConsoleSetup {
  bool is_login_off = false;
  bool has_fleet_token = false;
  bool has_registry = false;
  bool signs_credentials = false;
  bool exports_audit = false;
};

// `policy` is null without a policy directory.
void InstallConsole(Host& host, const Fleet& fleet, policy::Source* policy,
                    engine::Duration stuck_threshold, std::chrono::seconds session_ttl);
void AddSelfServiceRoutes(Host& host, const SharedParts& shared, const ConsoleSetup& setup);

}  // namespace api
