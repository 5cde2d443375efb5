// Variables of the environment that are settings.
//
// Thread-safe; only CheckVariables blocks, to read a file.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "api/main/settings.h"

namespace api {

// Returns all variables of this process, because an audit sink can name any for its secret.
Environment ReadEnvironment();

// `HALO_DATABASE_MAX_CONNS`, `HYPERFLEET_SERVER_JWT_ENABLED`.
std::string VariableName(std::string_view prefix, std::string_view flag_or_key);

// Refuses a variable HALO_... that is no setting, which would be taken for one in vain. Left alone:
// empty ones, those of the other programs and tests of this project, and what Kubernetes and
// Docker make of a service or container of the name `halo`. The variables that the file of
// --audit-config names are left alone too; `flags` has the command line by name.
//
// Fails with kFailedPrecondition, naming the variable and the setting that is spelt most like it.
absl::Status CheckVariables(const Environment& environment, const Environment& flags = {});

// Removes the variables that Kubernetes makes of a service, so that none is taken for a setting
// (`HALO_SERVER_PORT` of a service `halo-server`).
Environment WithoutServiceLinks(Environment environment);

}  // namespace api
