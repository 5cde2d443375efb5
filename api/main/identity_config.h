// Who may use the routes of resources, as the settings say.

#pragma once

#include "api/main/serve_config.h"
#include "api/main/settings.h"

namespace api {

// Whether only this machine can reach a listener at HOST:PORT.
bool IsLoopback(std::string_view address);

// Fills in `config.server.identity`, and the warnings where something is open to somebody.
// REQUIRES: the listeners and the flags of the capabilities have been read.
//
// Resources need a credential unless `server.jwt.enabled` is false. Each refusal names its setting,
// and has a code of ReadServeConfig.
void ReadIdentity(const Settings& settings, ServeConfig& config, Refusals& refusals);

}  // namespace api
