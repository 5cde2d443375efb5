// The rules between flags. Each flag's own value is checked by its setter.

#pragma once

#include <absl/status/status.h>

#include "api/main/serve_config.h"

namespace api {

// Fails with one line that names the flag of the first broken rule, with the codes of
// ReadServeConfig. REQUIRES: all of `config` has been read.
absl::Status CheckFlagRules(const Settings& settings, const ServeConfig& config);

}  // namespace api
