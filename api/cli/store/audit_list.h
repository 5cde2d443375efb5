// `halo audit list` searches the audit of a server (docs/control-plane/audit.md).

#pragma once

#include "api/cli/core/command.h"

namespace api::cli {

void AddAuditList(Command& audit);

}  // namespace api::cli
