// FleetView: the fleet's streams at one transaction, and their entries as JSON.

#pragma once

#include "api/json.h"
#include "projections/fleet/devices.h"
#include "projections/fleet/reports.h"
#include "projections/fleet/sightings.h"

namespace api {

// Immutable, so thread-safe; never blocks.
struct FleetView {
  // Fails if one of the streams is damaged.
  static absl::StatusOr<FleetView> Of(const engine::ViewPtr& view);

  // The token's hash is never written.
  void WriteDevice(const schemas::Device& device, JsonWriter& json) const;
  // Writes the members `device` and, if it has reported, `last`.
  void WriteDeviceAndLast(const schemas::Device& device, JsonWriter& json) const;

  engine::ViewPtr view;  // It keeps the images alive.
  const projections::Devices* devices = nullptr;
  const projections::Sightings* sightings = nullptr;
  const projections::Reports* reports = nullptr;
};

void WriteHostReport(const schemas::HostReport& report, JsonWriter& json);

}  // namespace api
