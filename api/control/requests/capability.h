// Access requests and other proposals of people.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct RequestsCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
