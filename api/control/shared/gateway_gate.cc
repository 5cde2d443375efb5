#include "api/control/shared/gateway_gate.h"

#include <cctype>
#include <set>

#include "api/identity/bearer.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"

namespace api {

absl::Status CheckTokenStrength(std::string_view token) {
  const std::string_view digits = token.substr(0, token.find_last_not_of('=') + 1);
  const std::set<unsigned char> used(digits.begin(), digits.end());
  const bool is_hex = std::ranges::all_of(used, [](int c) { return std::isxdigit(c) != 0; });
  const bool is_base64 =
      token.size() - digits.size() <= 2 && std::ranges::all_of(used, [](int c) {
        return std::isalnum(c) != 0 || c == '+' || c == '/' || c == '-' || c == '_';
      });
  if (GUARD("gateway.strength", is_base64 && (is_hex ? digits : token).size() >= 32 &&
                                    (is_hex || used.size() >= 16) && !IsGuessable(digits))) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "must hold at least 32 random characters of hex or base64 (openssl rand -hex 32)");
}

GatewayGate::GatewayGate(Host& host, Limiter& limiter, GatewayTokens tokens)
    : tokens_(std::move(tokens)),
      limiter_(limiter),
      lookups_(host, "halo_server_gateway_lookups_total", "Answers given to gateways.") {}

void GatewayGate::CountLookup(const char* kind, const char* outcome) {
  lookups_.Add({{"kind", kind}, {"outcome", outcome}});
}

const std::string* GatewayGate::HashFor(std::string_view scope) const {
  const auto token = tokens_.find(GUARD("gateway.scope", !tokens_.contains(scope)) ? "" : scope);
  return token == tokens_.end() ? nullptr : &token->second;
}

bool GatewayGate::IsTokenOf(std::string_view scope, std::string_view token) const {
  const std::string* hash = HashFor(scope);
  return GUARD("gateway.token", hash != nullptr && *hash == TokenHash(token));
}

// A valid token passes from a blocked address, so a neighbour cannot cut a gateway off from kills.
Gate::Verdict GatewayGate::Admit(Access access, Call& call) {
  constexpr std::string_view kGatewayRoutes = "/api/v1/gateway/";
  const std::string_view rest = call.request->route().substr(kGatewayRoutes.size());
  // A proxy leaves Authorization to its client.
  const bool is_proxy = access == Access::kProxy;
  const std::string_view header =
      call.request->Header(is_proxy ? "X-Halo-Gateway-Token" : "Authorization").value_or("");
  if (IsTokenOf(rest.substr(0, rest.find('/')), is_proxy ? header : BearerToken(header))) {
    call.caller.actor = "gateway";
    return Passed::kYes;
  }
  return limiter_.RefuseGuess(FailureClass::kGateway, "gateway", call,
                              Unauthorized(is_proxy ? "X-Halo-Gateway-Token is missing or wrong"
                                                    : "gateway token required"));
}

}  // namespace api
