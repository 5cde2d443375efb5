// FleetView: the fleet's streams at one transaction, and their entries as JSON.

#pragma once

#include "api/common/json.h"
#include "api/control/shared/provisioning.h"
#include "api/policy/policy.h"
#include "projections/devices/devices.h"
#include "projections/devices/reports.h"
#include "projections/devices/sightings.h"

namespace api {

// Immutable, so thread-safe; never blocks.
struct FleetView {
  // Fails if one of the streams is damaged. Only GroupsOf needs `provisioning`.
  static absl::StatusOr<FleetView> Of(const engine::ViewPtr& view, Provisioning provisioning = {});

  // Returns the groups of the enrollment, as the directory corrects them.
  std::vector<std::string> GroupsOf(const schemas::Device& device) const;
  // Returns `active`, `unreported`, `expired` or `revoked`.
  std::string_view StateOf(const schemas::Device& device, engine::Timestamp now) const;
  // Returns the newest report of each host, except devices that are not live.
  std::vector<const schemas::HostReport*> Hosts(engine::Timestamp now) const;
  // Returns nothing if the device has never used its token.
  std::optional<engine::Timestamp> LastUse(const schemas::Device& device) const;

  // The token's hash is never written. `org` orders the groups, and may be null.
  void WriteDevice(const schemas::Device& device, const policy::Policy* org, JsonWriter& json,
                   bool with_hostname = false) const;
  // Writes the members `device` and, if it has reported, `last`.
  void WriteDeviceAndLast(const schemas::Device& device, const policy::Policy* org,
                          JsonWriter& json) const;

  engine::ViewPtr view;  // It keeps the images alive.
  const projections::Devices* devices = nullptr;
  const projections::Sightings* sightings = nullptr;
  const projections::Reports* reports = nullptr;
  Provisioning provisioning = {};
};

// Returns the device's id, which is empty for a host that is not enrolled.
std::string_view DeviceOfHost(const schemas::HostReport& report);
// Whether the report is more than 24 hours old.
bool IsSilent(const schemas::HostReport& report, engine::Timestamp now);
void WriteHostReport(const schemas::HostReport& report, JsonWriter& json);

}  // namespace api
