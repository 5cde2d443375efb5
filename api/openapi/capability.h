// What the resource API says about itself: its version and its OpenAPI document.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct OpenApiCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
