// The routes of the fleet. Each is a row in capability.cc.

#pragma once

#include "api/fleet/capability.h"
#include "api/gateway/gate.h"
#include "api/portal/portal.h"
#include "api/releases/cache.h"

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
};

// launch.cc
Prepared PrepareLaunch(const Fleet& fleet, const Call& call);
// report.cc
Prepared PrepareHostReport(const Call& call);
// hosts.cc
ReadAnswer ShowFleet(const Call& call, const LatestView& view);
// devices.cc
Response ShowRing(const Call& call);
ReadAnswer ListDevices(const Call& call, const LatestView& view);
ReadAnswer ShowDevice(const Fleet& fleet, const Call& call, const LatestView& view);
ReadAnswer ListOwnDevices(const Fleet& fleet, const Call& call, const ProvenView& view);
Prepared PrepareDeviceRevocation(const Call& call);

}  // namespace api
