// Writes the configuration file of halod, the agent on a device. Thread-safe; never blocks.

#pragma once

#include <string>

#include "api/control/shared/portal.h"
#include "engine/base/clock.h"

namespace api {

struct Enrolled {
  std::string org = {};
  std::string os = {};  // Any value but `darwin` and `windows` gets the paths of Linux.
  std::string device_id = {};
  std::string device_token = {};
  engine::Timestamp at = {};
  bool has_kill_key = false;
};

// Returns YAML. REQUIRES: the id is a UUID and the token is base64url.
std::string AgentConfig(const Portal& portal, const Enrolled& enrolled);

}  // namespace api
