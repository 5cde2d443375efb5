// The resource API: its routes, its metrics, and the recomputation of conditions after the
// configuration has changed.

#pragma once

#include "api/dispatch/host.h"
#include "api/spec_schema/spec_schemas.h"

namespace api {

struct ResourcesCapability {
  // What the registry's kinds demand of specs.
  SpecSchemas spec_schemas;
  engine::Duration stuck_threshold = std::chrono::minutes(10);
  // After an outage, a deletion with a longer delay waits until the replica has served this long.
  engine::Duration wait_after_outage = std::chrono::hours(1);
  // The conditions of a scheduled cascade may take so many steps, which is one to two seconds.
  std::size_t max_cascade_steps = 10'000'000;
  std::uint64_t max_tenant_bytes = 0;  // With 0 there is no cap.
  // Tests turn this off, to compare the answers with those from whole reports.
  bool renews_reports = true;

  projections::TenantCap CapFor(const TenantOptions& tenants) const;
  std::vector<Flag> Flags();
  void Install(Host& host) const;
};

}  // namespace api
