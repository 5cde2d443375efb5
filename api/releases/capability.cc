#include "api/releases/capability.h"

namespace api {

absl::Status ReleasesCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
