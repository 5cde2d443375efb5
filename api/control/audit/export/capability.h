// Audit export and signed heads.

#pragma once

#include "api/control/audit/export/config.h"
#include "api/dispatch/host.h"
#include "api/identity/ed25519.h"

namespace api {

struct ExportCapability {
  // The flags look up the sinks' secrets with this.
  VariableReader variable = [](std::string_view) { return std::string(); };
  AuditConfig config;
  std::optional<Ed25519Key> signing_key;
  engine::Duration checkpoint_interval = std::chrono::minutes(5);

  std::vector<Flag> Flags();
  void Install(Host& host) const;
};

}  // namespace api
