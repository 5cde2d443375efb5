#include "api/tokens/capability.h"

#include "api/tokens/revocations.h"

namespace api {

absl::Status TokensCapability::Install(Host& host) const {
  AddRevocationRoutes(host);
  return absl::OkStatus();
}

}  // namespace api
