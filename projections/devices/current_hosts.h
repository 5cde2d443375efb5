// The hosts that the lists and sums of the fleet cover. Thread-safe; never blocks.

#pragma once

#include "projections/devices/devices.h"
#include "projections/devices/reports.h"

namespace projections {

// A device that is revoked or has expired is not current. It cannot report again, so its last
// report would count for ever.
inline bool IsCurrentHost(const schemas::HostReport& report, const Devices& devices,
                          engine::Timestamp now) {
  std::string_view id = schemas::Text(report.host());
  if (!id.starts_with(kDeviceHostPrefix)) {
    return true;
  }
  id.remove_prefix(kDeviceHostPrefix.size());
  const DeviceEntry* device = devices.Find(id);
  return !devices.IsRevoked(id) && (device == nullptr || !HasExpired(device->table(), now));
}

// Returns the newest report of each current host, sorted by `host`.
inline std::vector<const schemas::HostReport*> CurrentHosts(const Reports& reports,
                                                            const Devices& devices,
                                                            engine::Timestamp now) {
  std::vector<const schemas::HostReport*> hosts = reports.Newest();
  std::erase_if(hosts, [&](const auto* report) { return !IsCurrentHost(*report, devices, now); });
  return hosts;
}

}  // namespace projections
