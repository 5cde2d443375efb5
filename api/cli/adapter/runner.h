// Joins the watch, the election and the workers of `halo adapter run`. A runner also watches while
// it stands by, so a takeover needs no list.

#pragma once

#include "api/cli/adapter/monitor.h"
#include "api/cli/adapter/settings.h"

namespace api::cli::adapter {

// Ends the process, because a watch cannot be interrupted: with 0 after SIGTERM or SIGINT, and with
// 1 if the server refuses the lease for good. REQUIRES: every other thread blocks signals.
[[noreturn]] void RunUntilStopped(const Settings& settings, resources::ResourceClient& client,
                                  Monitor& monitor);

}  // namespace api::cli::adapter
