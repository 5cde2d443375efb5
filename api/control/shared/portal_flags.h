// The flag that reads the portal file.

#pragma once

#include "api/control/shared/portal.h"
#include "api/dispatch/flag.h"

namespace api {

struct PortalCapability {
  Portal portal;

  std::vector<Flag> Flags();
};

}  // namespace api
