// The settings that several capabilities of the control plane use.

#pragma once

#include "api/common/text_file.h"
#include "api/control/shared/gateway_gate.h"
#include "api/control/shared/portal.h"
#include "api/identity/ed25519.h"
#include "api/policy/evidence/clickhouse.h"

namespace api {

// Reads a private key in PEM.
template <class Key>
Flag::Setter KeyFileTo(std::optional<Key>& out) {
  return [&out](const std::string& path) -> absl::Status {
    ASSIGN_OR_RETURN(const std::string pem, ReadSecretFile(path));
    ASSIGN_OR_RETURN(out, Key::FromPrivatePem(pem));
    return absl::OkStatus();
  };
}

// Other capabilities add the routes that the tokens of gateways open.
struct GatewayCapability {
  GatewayTokens tokens;

  std::vector<Flag> Flags();
  GatewayGate& Install(Host& host, Limiter& limiter) const;
};

struct PortalCapability {
  Portal portal;

  std::vector<Flag> Flags();
};

// These say where the controller's evidence comes from and where verdicts go.
struct EvidenceCapability {
  evidence::ClickHouseOptions clickhouse;
  std::string verdicts_file;  // Empty: there is none.

  std::vector<Flag> Flags();
};

}  // namespace api
