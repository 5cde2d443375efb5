// The routes of the fleet. Each is a row in capability.cc.

#pragma once

#include "api/control/devices/capability.h"
#include "api/control/devices/view.h"
#include "api/control/releases/cache.h"
#include "api/control/shared/gateway_gate.h"
#include "api/control/shared/portal.h"

namespace api {

// The parts of the server that the routes use.
struct Fleet {
  const FleetCapability& settings;
  Store& store;
  Limiter& limiter;
  GatewayGate& gateways;
  const Portal& portal;
  ReleaseCache* releases;  // Null without a registry.
  bool has_kill_key;
  Provisioning provisioning;
};

// Makes a read that a worker answers. kInvalidArgument becomes a 400 with its message, and any
// other error is the store's.
Read FleetRead(const std::function<absl::StatusOr<Response>(const Call&, const FleetView&)>& show,
               Provisioning provisioning = {});

// scripts.cc: the enrollment scripts, and the key that signs releases.
void AddEnrollmentScripts(Host& host, const Portal& portal);
// dlp.cc: POST /api/v1/gateway/dlp/events.
Route DlpEventsRoute(Host& host, const GatewayGate& gateways);
// launch.cc
Prepared PrepareLaunch(const Fleet& fleet, const Call& call);
Prepared PrepareEnrollmentToken(const Fleet& fleet, const Call& call);
// report.cc
Prepared PrepareHostReport(const Call& call);
// hosts.cc
absl::StatusOr<Response> ShowFleet(const Call& call, const FleetView& state);
// devices.cc
Response ShowRing(const Call& call);
absl::StatusOr<Response> ListDevices(const Call& call, const FleetView& state);
ReadAnswer ShowDevice(const Fleet& fleet, const Call& call, const LatestView& view);
ReadAnswer ListOwnDevices(const Fleet& fleet, const Call& call, const ProvenView& view);
// With `is_own_only`, the devices of other users count as unknown.
Prepared PrepareDeviceRevocation(bool is_own_only, const Call& call);
// Writes the members `devices` and `posture`. Blocks if it has to ask the release registry.
void WriteDevicesOfUser(const Fleet& fleet, const Call& call, const FleetView& state,
                        const std::string& canonical_user, JsonWriter& json);

}  // namespace api
