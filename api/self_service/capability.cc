#include "api/self_service/capability.h"

namespace api {

absl::Status SelfServiceCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
