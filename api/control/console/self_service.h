// What a user has and may ask for.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct SelfServiceCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
