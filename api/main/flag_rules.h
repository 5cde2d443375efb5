// The rules between flags. Each flag's own value is checked by its setter.

#pragma once

#include "api/main/serve_config.h"

namespace api {

// Adds one line for each broken rule, which names its flag, with the codes of ReadServeConfig.
// REQUIRES: all of `config` has been read.
void CheckFlagRules(const Settings& settings, const ServeConfig& config, Refusals& refusals);

}  // namespace api
