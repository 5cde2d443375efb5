#include "api/control/shared/gateway_flags.h"

#include "api/common/text_file.h"
#include "api/identity/secrets.h"

namespace api {

std::vector<Flag> GatewayCapability::Flags() {
  const auto token_for = [this](const char* scope) {
    return [this, scope](const std::string& path) -> absl::Status {
      ASSIGN_OR_RETURN(const std::string token, ReadSecretFile(path));
      RETURN_IF_ERROR(CheckTokenStrength(token));
      tokens[scope] = TokenHash(token);
      return absl::OkStatus();
    };
  };
  return {
      {{"gateway-token-file", "", "halo.gateway_token_file", "FILE",
        "the token of gateways, for all routes that have none of their own"},
       token_for("")},
      {{"gateway-killswitch-token-file", "", "halo.gateway_killswitch_token_file", "FILE",
        "the only token for /api/v1/gateway/killswitch"},
       token_for("killswitch")},
      {{"gateway-posture-token-file", "", "halo.gateway_posture_token_file", "FILE",
        "the only token for /api/v1/gateway/posture"},
       token_for("posture")},
      {{"gateway-budget-token-file", "", "halo.gateway_budget_token_file", "FILE",
        "the only token for /api/v1/gateway/budget"},
       token_for("budget")},
      {{"gateway-directory-token-file", "", "halo.gateway_directory_token_file", "FILE",
        "the only token for /api/v1/gateway/directory"},
       token_for("directory")},
      {{"gateway-dlp-token-file", "", "halo.gateway_dlp_token_file", "FILE",
        "the only token for /api/v1/gateway/dlp"},
       token_for("dlp")},
  };
}

GatewayGate& GatewayCapability::Install(Host& host, Limiter& limiter) const {
  auto& gate = host.Keep<GatewayGate>(host, limiter, tokens);
  host.admission.AddGate(gate);
  return gate;
}

}  // namespace api
