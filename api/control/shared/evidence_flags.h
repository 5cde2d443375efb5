// The server's flags that say where evidence comes from and where verdicts go.

#pragma once

#include "api/dispatch/flag.h"
#include "api/policy/evidence/clickhouse.h"

namespace api {

struct EvidenceCapability {
  evidence::ClickHouseOptions clickhouse;
  std::string verdicts_file;  // Empty: there is none.

  std::vector<Flag> Flags();
};

}  // namespace api
