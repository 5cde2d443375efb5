#include "api/control/devices/owners.h"

#include <unordered_map>

#include "api/policy/assign.h"

namespace api {

std::string_view DeviceOwner::RingIn(const policy::Policy& org) const {
  const policy::Ring* ring = policy::RingOf(org, spelling(), Groups());
  return ring == nullptr ? std::string_view() : ring->name;
}

engine::Timestamp DeviceOwner::LastSeen(const FleetView& fleet) const {
  engine::Timestamp last{newest->created_at()};
  for (const schemas::Device* device : devices) {
    last = std::max(last, fleet.LastUse(*device).value_or(last));
  }
  return last;
}

std::vector<DeviceOwner> OwnersOfDevices(const std::vector<const schemas::Device*>& devices,
                                         const FleetView& fleet, engine::Timestamp now) {
  std::vector<DeviceOwner> owners;
  std::unordered_map<std::string_view, std::size_t> places(devices.size());
  for (const schemas::Device* device : devices) {
    const auto [place, is_new] =
        places.try_emplace(schemas::Text(device->canonical_user()), owners.size());
    DeviceOwner& owner = is_new ? owners.emplace_back() : owners[place->second];
    if (is_new || device->created_at() > owner.newest->created_at()) {
      owner.newest = device;
    }
    owner.source = &fleet;
    owner.live_devices += fleet.devices->IsLive(*device, now) ? 1 : 0;
    owner.devices.push_back(device);
  }
  return owners;
}

}  // namespace api
