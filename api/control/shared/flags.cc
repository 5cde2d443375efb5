#include "api/control/shared/flags.h"

#include "api/common/faults.h"
#include "api/common/text_file.h"
#include "api/common/typed_token.h"
#include "api/identity/secrets.h"
#include "engine/base/status_message.h"

namespace api {

std::vector<Flag> GatewayCapability::Flags() {
  const auto token_for = [this](const char* scope) {
    return [this, scope](const std::string& path) -> absl::Status {
      ASSIGN_OR_RETURN(const std::string token, ReadTokenFile(path));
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
      {{"gateway-check-token-file", "", "halo.gateway_check_token_file", "FILE",
        "the only token for /api/v1/gateway/check"},
       token_for("check")},
  };
}

GatewayGate& GatewayCapability::Install(Host& host, Limiter& limiter) const {
  auto& gate = host.Keep<GatewayGate>(host, limiter, tokens);
  host.admission.AddGate(gate);
  return gate;
}

std::vector<Flag> PortalCapability::Flags() {
  const auto load = [this](const std::string& path) {
    absl::StatusOr<Portal> loaded = LoadPortal(path);
    if (!loaded.ok()) {
      return absl::FailedPreconditionError(
          BeforeEachLine("--portal-config: ", engine::MessageOf(loaded.status())));
    }
    portal = *std::move(loaded);
    return absl::OkStatus();
  };
  return {{{"portal-config", "", "halo.portal_config", "FILE",
            "the public URL, the release registry and the downloads of halod (JSON)"},
           load}};
}

std::vector<Flag> EvidenceCapability::Flags() {
  return {
      {{"verdicts-file", "", "halo.verdicts_file", "FILE",
        "a JSON file of verdicts that the server shows and the controller updates"},
       TextTo(verdicts_file)},
      {{"clickhouse-url", "", "halo.clickhouse_url", "URL",
        "the HTTP interface of the ClickHouse that has the controller's evidence"},
       [this](const std::string& url) {
         clickhouse.url = url;
         RETURN_IF_ERROR(evidence::CheckClickHouseUrl(url));
         return clickhouse.CheckPasswordIsSafe();
       }},
      {{"clickhouse-database", "", "halo.clickhouse_database", "NAME",
        "the database that has the table halo_metrics"},
       TextTo(clickhouse.database)},
      {{"clickhouse-user", "", "halo.clickhouse_user", "NAME", "the user for ClickHouse"},
       TextTo(clickhouse.user)},
      {{"clickhouse-password-file", "", "halo.clickhouse_password_file", "FILE",
        "a file with that user's password"},
       [this](const std::string& path) {
         RETURN_IF_ERROR(clickhouse.ReadPassword(path));
         return clickhouse.CheckPasswordIsSafe();
       }},
  };
}

}  // namespace api
