#include "api/policy_routes/capability.h"

namespace api {

absl::Status PolicyCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
