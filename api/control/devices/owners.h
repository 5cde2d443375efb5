// Owners: the users behind devices. Thread-safe; never blocks.

#pragma once

#include <vector>

#include "api/control/devices/view.h"
#include "api/policy/policy.h"

namespace api {

// It points into a FleetView.
struct DeviceOwner {
  const schemas::Device* newest = nullptr;  // It has the spelling and the groups that count.
  int live_devices = 0;
  std::vector<const schemas::Device*> devices = {};
  const FleetView* source = nullptr;

  std::string_view id() const { return schemas::Text(newest->canonical_user()); }
  std::string_view spelling() const { return schemas::Text(newest->user()); }
  policy::Names Groups() const { return source->GroupsOf(*newest); }
  // Returns an empty name if no ring takes the user.
  std::string_view RingIn(const policy::Policy& org) const;
  engine::Timestamp LastSeen(const FleetView& fleet) const;
};

std::vector<DeviceOwner> OwnersOfDevices(const std::vector<const schemas::Device*>& devices,
                                         const FleetView& fleet, engine::Timestamp now);

}  // namespace api
