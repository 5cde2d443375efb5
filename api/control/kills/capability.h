// The kill switch: kills, the kill list, and its signed form (docs/control-plane/kills.md).

#pragma once

#include <optional>
#include <vector>

#include "api/control/shared/parts.h"
#include "api/dispatch/host.h"
#include "api/identity/ed25519.h"

namespace api {

struct KillsCapability {
  std::optional<SigningKey> kill_key;

  std::vector<Flag> Flags();
};

void InstallKills(Host& host, const SharedParts& shared);

}  // namespace api
