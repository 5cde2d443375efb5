// The fleet: enrollment, devices, their reports and their posture (docs/devices.md).

#pragma once

#include <string>

#include "api/dispatch/host.h"

namespace api {

struct FleetCapability {
  // Empty: only devices may report.
  std::string fleet_token_hash;
  engine::Duration device_ttl = std::chrono::hours(2160);
  engine::Duration posture_max_age = std::chrono::minutes(45);

  std::vector<Flag> Flags();
  absl::Status Install(Host& host) const;
};

}  // namespace api
