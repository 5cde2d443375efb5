// The audit log: its search, and its checks at the start and in the background
// (docs/control-plane/audit.md).

#pragma once

#include <string>
#include <vector>

#include "api/control/shared/parts.h"
#include "api/dispatch/host.h"

namespace api {

struct AuditCapability {
  // The server starts only if the audit has an entry of this hash, in lower case. Empty: any audit.
  std::string expect_head;

  std::vector<Flag> Flags();
  // Fails with kFailedPrecondition if the audit lacks `expect_head`. Blocks.
  absl::Status CheckHead(engine::Journal& journal) const;
};

void InstallAudit(Host& host, const SharedParts& shared);

}  // namespace api
