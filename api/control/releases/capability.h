// Releases in an OCI registry.

#pragma once

#include "api/dispatch/host.h"

namespace api {

// It keeps a ReleaseCache in the host if the portal names a registry.
struct ReleasesCapability {
  engine::Duration cache_ttl = std::chrono::seconds(30);

  std::vector<Flag> Flags();
  absl::Status Install(Host& host) const;
};

}  // namespace api
