// The web console.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct ConsoleCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
