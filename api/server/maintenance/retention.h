// Retention: the flags `--retention-*`, and the sweeps under the lease `retention`.

#pragma once

#include "api/control/audit/export/capability.h"
#include "api/dispatch/host.h"
#include "api/server/maintenance/retention_options.h"

namespace api {

struct RetentionCapability {
  RetentionOptions options;
  engine::Duration interval = std::chrono::hours(1);

  std::vector<Flag> Flags();
  // Starts nothing unless an age is set.
  void Install(Host& host, const ExportCapability& audit_export) const;
};

}  // namespace api
