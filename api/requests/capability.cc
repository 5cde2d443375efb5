#include "api/requests/capability.h"

namespace api {

absl::Status RequestsCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
