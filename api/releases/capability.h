// Releases in an OCI registry.

#pragma once

#include "api/capability/host.h"

namespace api {

struct ReleasesCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
