#include "api/control/tokens/capability.h"

#include "api/control/tokens/revocations.h"
#include "api/control/tokens/routes.h"

namespace api {
namespace {

constexpr char kNoWorkloadKey[] = "the server has no --workload-key-file";

Response AnswerExchange(TokenService& service, const Call& call) {
  if (call.policy.good == nullptr) {
    return OAuthUnavailable("policy not loaded");
  }
  const ExchangeForm form(*call.request);
  const std::string section = form.IsDelegation() ? "agents" : "workloads";
  const bool has_agents = call.policy.good->agents.is_configured;
  const bool has_section =
      form.IsDelegation() ? has_agents : call.policy.good->workloads.is_configured;
  const std::optional<Response> refusal = form.Refusal();
  if (refusal && form.NamesResource()) {
    return *refusal;
  }
  // A malformed form may have been meant as a delegation.
  if (!has_section && !(refusal && has_agents)) {
    return OAuthError(404, "unsupported_grant_type", "the policy has no " + section);
  }
  if (refusal) {
    return form.IsDelegation() ? *refusal
                               : service.SlowDown(FailureClass::kExchange, call).value_or(*refusal);
  }
  return form.IsDelegation() ? Delegate(service, call, form) : ExchangeCiToken(service, call, form);
}

void AddExchangeRoutes(Host& host, const Route::Action& action) {
  host.routes.Add({{Method::kPost, "/api/v1/token/exchange", Access::kPublic, action},
                   {Method::kPost, "/oauth/token", Access::kPublic, action}});
}

}  // namespace

std::vector<Flag> TokensCapability::Flags() {
  return {{{"workload-key-file", "", "halo.workload_key_file", "FILE",
            "the Ed25519 key that signs the credentials of workloads and agents (PEM)"},
           KeyFileTo(workload_key)}};
}

void TokensCapability::Install(Host& host, const SharedParts& shared,
                               const Sessions& sessions) const {
  AddRevocationRoutes(host, shared);
  if (!workload_key) {
    const Immediate no_exchange{
        [](const Call&) { return OAuthError(404, "unsupported_grant_type", kNoWorkloadKey); }};
    const Immediate no_egress{[](const Call&) { return ControlError(404, kNoWorkloadKey); }};
    AddExchangeRoutes(host, no_exchange);
    host.routes.Add({{Method::kPost, kEgressPath, Access::kPublic, no_egress}});
    return;
  }
  TokenService& service = host.Keep<TokenService>(host.store, shared, sessions, *workload_key);
  const auto answer = [&service](const Call& call) {
    Response response = AnswerExchange(service, call);
    // The transport adds this header to the answers under /api/.
    return call.request->path().starts_with("/api/") ? response
                                                     : response.With("Cache-Control", "no-store");
  };
  AddExchangeRoutes(host, Blocking{.pool = &service.pool,
                                   .run = answer,
                                   .park = std::bind_front(AwaitIssuerKeys, std::ref(service))});
  AddEgressRoute(host, service);
}

}  // namespace api
