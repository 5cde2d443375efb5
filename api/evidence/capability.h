// The server's flags that say where evidence comes from and where verdicts go.

#pragma once

#include "api/capability/host.h"
#include "api/evidence/clickhouse.h"

namespace api {

struct EvidenceCapability {
  evidence::ClickHouseOptions clickhouse;
  std::string verdicts_file;  // Empty: there is none.

  std::vector<Flag> Flags();
  // Keeps a copy of itself, so that later capabilities can find the settings.
  absl::Status Install(Host& host) const;
};

}  // namespace api
