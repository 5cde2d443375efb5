#include "api/scim/capability.h"

namespace api {

absl::Status ScimCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
