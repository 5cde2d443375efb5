// Service tokens: the routes that make, list and revoke them, and their gate.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct SharedParts;

struct ServiceTokensCapability {
  engine::Duration max_ttl = std::chrono::days(90);

  std::vector<Flag> Flags();
  void Install(Host& host, const SharedParts& shared) const;
};

}  // namespace api
