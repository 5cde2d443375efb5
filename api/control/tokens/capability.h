// Credentials of workloads and agents.

#pragma once

#include "api/dispatch/host.h"
#include "api/identity/ed25519.h"

namespace api {

class Sessions;
struct SharedParts;

struct TokensCapability {
  std::optional<Ed25519Key> workload_key;

  std::vector<Flag> Flags();
  void Install(Host& host, const SharedParts& shared, const Sessions& sessions) const;
};

}  // namespace api
