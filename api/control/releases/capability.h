// Releases in an OCI registry.

#pragma once

#include "api/dispatch/host.h"

namespace api {

class ReleaseCache;
struct Portal;

struct ReleasesCapability {
  engine::Duration cache_ttl = std::chrono::seconds(30);

  std::vector<Flag> Flags();
  // Returns null unless the portal names a registry.
  ReleaseCache* Install(Host& host, const Portal& portal) const;
};

}  // namespace api
