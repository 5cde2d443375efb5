#include "api/tokens/capability.h"

namespace api {

absl::Status TokensCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
