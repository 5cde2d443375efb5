// Says whether a server has been set up for gateways and devices.

#pragma once

#include "api/control/shared/parts.h"

namespace api {

struct ControlSetup {
  bool has_kill_key = false;
  bool has_gateway_token = false;

  static ControlSetup Of(const SharedParts& shared) {
    return {shared.kill_key.has_value(), shared.gateways.HasTokens()};
  }

  // A server without any setting for a fleet keeps a plain, unsigned list of any names.
  bool ServesFleet(const Call& call) const {
    return has_kill_key || has_gateway_token || call.policy.is_configured;
  }
};

}  // namespace api
