// The fleet: enrollment, devices, their reports and their posture (docs/control-plane/devices.md).

#pragma once

#include <string>

#include "api/dispatch/host.h"

namespace api {

class ReleaseCache;
struct Fleet;
struct SharedParts;

struct FleetCapability {
  // Empty: only devices may report.
  std::string fleet_token_hash;
  bool is_fleet_token_strong = false;
  engine::Duration device_ttl = std::chrono::hours(2160);
  engine::Duration posture_max_age = std::chrono::minutes(45);
  // Whether a gateway gets 503 for an unknown posture, instead of a verdict.
  bool is_unknown_posture_unavailable = false;
  // Whether a proxy may name a user who sends no credential.
  bool trusts_proxy_subject = false;

  std::vector<Flag> Flags();
  const Fleet& Install(Host& host, const SharedParts& shared, ReleaseCache* releases) const;
};

}  // namespace api
