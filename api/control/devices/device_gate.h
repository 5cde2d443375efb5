// DeviceGate: checks the tokens of devices, and the fleet token.

#pragma once

#include <string>

#include "api/control/devices/sighting_writer.h"
#include "api/control/shared/limiter.h"
#include "api/control/shared/provisioning.h"

namespace api {

// A device's caller has the user as its actor, the user's groups, and the device's id.
class DeviceGate final : public Gate {
 public:
  DeviceGate(Store& store, Limiter& limiter, Provisioning provisioning,
             std::string fleet_token_hash, bool is_fleet_token_strong)
      : limiter_(limiter),
        provisioning_(provisioning),
        fleet_token_hash_(std::move(fleet_token_hash)),
        is_fleet_token_strong_(is_fleet_token_strong),
        sightings_(store) {}

  bool Claims(Access access, const Request& /*request*/) const override {
    return access == Access::kDevice || access == Access::kFleetOrDevice;
  }
  Verdict Admit(Access access, Call& call) override;
  std::optional<Denial> Confirm(Access access, Call& call, const ProvenView& view) override;
  bool StillAdmits(const Call& call, const ProvenView& view) const override;

 private:
  Limiter& limiter_;
  const Provisioning provisioning_;
  const std::string fleet_token_hash_;
  const bool is_fleet_token_strong_;
  SightingWriter sightings_;
};

}  // namespace api
