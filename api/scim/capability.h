// SCIM provisioning and the directory.

#pragma once

#include "api/capability/host.h"

namespace api {

struct ScimCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
