// The control plane: kills, the kill list, the audit, and the list of streams.

#pragma once

#include <string>

#include "api/dispatch/host.h"
#include "api/identity/ed25519.h"

namespace api {

struct SharedParts;

struct ControlCapability {
  // The server starts only if the audit has an entry of this hash, in lower case. Empty: any audit.
  std::string expect_head;
  std::optional<Ed25519Key> kill_key;

  std::vector<Flag> Flags();
  // Fails with kFailedPrecondition if the audit lacks `expect_head`. Blocks.
  absl::Status CheckHead(engine::Journal& journal) const;
};

void InstallKillsAndAudit(Host& host, const SharedParts& shared);

}  // namespace api
