#include "api/console/capability.h"

namespace api {

absl::Status ConsoleCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
