// The portal file, launchers and enrollment scripts.

#pragma once

#include "api/capability/host.h"

namespace api {

struct PortalCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
