#include "api/portal/capability.h"

namespace api {

absl::Status PortalCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
