// Launchers are the ways in which a developer gets a managed environment: `laptop`, `devcontainer`,
// `codespaces` and `coder`. The functions are thread-safe and never block.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/common/json.h"
#include "api/control/shared/portal.h"
#include "engine/base/clock.h"

namespace api {

struct Launch {
  std::string org = {};
  std::string ring = {};
  std::string user = {};
  std::string gateway_url = {};  // It is empty if the policy has no gateway.
  // Only `laptop` uses the enrollment token and its lifetime.
  std::string token = {};
  engine::Timestamp expires_at = {};
  std::int64_t ttl_seconds = 0;
};

bool IsLauncher(std::string_view name);

// Lists the settings that `launcher` lacks, as in "halodURL, halodSHA256". The result is empty if
// the launcher is configured. REQUIRES: IsLauncher(launcher).
std::string MissingForLauncher(const Portal& portal, std::string_view launcher);

// Returns {token, expiresAt, ttlSeconds, bash, powershell} for `laptop`, {filename, snippet} for
// `devcontainer`, and {url} for the others. REQUIRES: the launcher is configured.
JsonObject LaunchAnswer(const Portal& portal, std::string_view launcher, const Launch& launch);

}  // namespace api
