// The portal file, launchers and enrollment scripts.

#pragma once

#include "api/control/shared/portal.h"
#include "api/dispatch/host.h"

namespace api {

// It always keeps a Portal in the host, which is empty without `--portal-config`.
struct PortalCapability {
  Portal portal;

  std::vector<Flag> Flags();
  absl::Status Install(Host& host) const;
};

}  // namespace api
