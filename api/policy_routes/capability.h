// The policy directory, and the routes that show it.

#pragma once

#include "api/capability/host.h"

namespace api {

struct PolicyCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
