// The server's flags that say where evidence comes from and where verdicts go.

#pragma once

#include "api/dispatch/host.h"
#include "api/policy/evidence/clickhouse.h"

namespace api {

struct EvidenceCapability {
  evidence::ClickHouseOptions clickhouse;
  std::string verdicts_file;  // Empty: there is none.

  std::vector<Flag> Flags();
  // Keeps a copy of itself, so that later capabilities can find the settings.
  absl::Status Install(Host& host) const;
};

}  // namespace api
