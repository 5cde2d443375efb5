// Credentials of workloads and agents.

#pragma once

#include "api/dispatch/host.h"
#include "api/identity/ed25519.h"

namespace api {

struct TokensCapability {
  std::optional<Ed25519Key> workload_key;

  std::vector<Flag> Flags();
  absl::Status Install(Host& host) const;
};

}  // namespace api
