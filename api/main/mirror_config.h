// Sets the SQL mirror up as the settings say.

#pragma once

#include "api/main/settings.h"
#include "api/mirror/mirror.h"
#include "api/server/server.h"

namespace api {

// Returns null without --mirror-url-file. Otherwise it checks the URL without connecting, and adds
// the mirror's metrics to `server`, which keeps the mirror alive.
absl::StatusOr<std::shared_ptr<mirror::Mirror>> ConfigureMirror(const Settings& settings,
                                                                ServerOptions& server);

}  // namespace api
