#include "api/control/service_tokens/gate.h"

#include "api/common/quoting.h"
#include "api/control/service_tokens/token.h"
#include "api/dispatch/commit.h"
#include "api/identity/bearer.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"

namespace api {
namespace {

constexpr char kServiceTokenFlow[] = "service_token";

std::string PresentedServiceTokenId(const Request& request) {
  return ServiceTokenIdIn(BearerToken(request.Header("Authorization").value_or("")));
}

Response RefuseServiceToken(const Request& request, ProblemCode code, std::string_view why) {
  return RefuseRequest(request, code, why)
      .With("WWW-Authenticate", "Bearer error=\"invalid_token\"");
}

}  // namespace

// A new route that acts for the caller or decides something needs a person by its access alone.
bool NeedsAPerson(Access access, std::string_view route, bool is_mutation) {
  // A waiting erasure names its subject, so reading it needs a person too.
  if (GUARD_AGAINST("service-token.no-erasure", route.starts_with("/api/v1/users/erase"))) {
    return true;
  }
  return is_mutation &&
         (access == Access::kSession || access == Access::kApprove || route == kServiceTokensPath ||
          route == "/api/v1/login-links" || route == "/api/v1/recovery/apply" ||
          route == "/api/v1/recovery/confirm" || route == "/api/v1/recovery/save");
}

// A token that is cut, quoted or sent without `Bearer` must not pass as no credential. Halos'
// tokens may have been copied into the operators' file, and there they stay operators' tokens.
bool ServiceTokenGate::Claims(Access access, const Request& request) const {
  const auto has_token = [](const HeaderField& field) {
    return EqualsIgnoreCase(field.name, "Authorization") &&
           field.value.find(kServiceTokenPrefix) != std::string::npos;
  };
  return (IsForPeople(access) || IsResourceApi(access)) &&
         GUARD_AGAINST("service-token.never-anonymous",
                       std::ranges::any_of(request.headers(), has_token)) &&
         !admission_.tokens().NameOf(request);
}

Gate::Verdict ServiceTokenGate::Admit(Access /*access*/, Call& call) {
  if (PresentedServiceTokenId(*call.request).empty()) {
    return RefuseGuess(call,
                       "invalid service token: send Bearer, a blank, halo_sat_ and its 80 digits");
  }
  return Passed::kIfStoreConfirms;
}

Denial ServiceTokenGate::RefuseGuess(const Call& call, std::string_view why) const {
  Response refusal = RefuseServiceToken(*call.request, ProblemCode::kInvalidCredentials, why);
  return shared_.limiter.RefuseGuess(FailureClass::kOperator, kServiceTokenFlow, call,
                                     std::move(refusal));
}

std::optional<Denial> ServiceTokenGate::Confirm(Access access, Call& call, const ProvenView& view) {
  const Request& request = *call.request;
  const auto found = FindServiceToken(*view.ptr(), PresentedServiceTokenId(request));
  if (!found.ok()) {
    return Denial{WithoutStore(request)};
  }
  const std::optional<ServiceToken>& token = *found;
  if (!token || !GUARD("service-token.secret", token->hash == BearerHash(request))) {
    return RefuseGuess(call, "invalid service token");
  }
  // The caller has the whole token, so these are no guesses, and it may know the cause.
  if (const auto [reason, why] = token->FaultAt(engine::SystemClock().Now()); why != nullptr) {
    shared_.limiter.Count(kServiceTokenFlow, reason);
    const bool has_expired = std::string_view(reason) == "expired";
    return Denial{RefuseServiceToken(
        request, has_expired ? ProblemCode::kInvalidToken : ProblemCode::kInvalidCredentials, why)};
  }
  call.caller.actor = token->Principal();
  SetGrants({token->grant}, access, call.caller);
  return Authorize(access, call);
}

std::optional<Denial> ServiceTokenGate::Authorize(Access access, Call& call) const {
  const Request& request = *call.request;
  if (std::optional<Denial> denial = shared_.authorizer.Check(access, call)) {
    return denial;
  }
  if (GUARD_AGAINST("service-token.no-person",
                    NeedsAPerson(access, request.route(), IsMutation(request)))) {
    const engine::AuditDraft entry =
        AuditDraftOf(call, "authz.deny", std::string(request.path().substr(0, 512)),
                     {{"route", RouteLabel(request)},
                      {"method", std::string(request.method_name())},
                      {"need", "person"},
                      {"roles", JoinTexts(RoleNames(call.caller))}});
    return Denial{ControlError(403, "a service token cannot do this; log in as a person"),
                  std::bind_front(&RefusalAudit::Record, &shared_.refusals, entry)};
  }
  if (auto refusal = admission_.NameTenant(access, request, call.caller)) {
    return Denial{*std::move(refusal)};
  }
  return std::nullopt;
}

Response ServiceTokenGate::WithoutStore(const Request& request) const {
  return RefuseRequest(request, ProblemCode::kUnavailable, "state store unavailable")
      .With("Retry-After", "1");
}

bool ServiceTokenGate::StillAdmits(const Call& call, const ProvenView& view) const {
  const std::optional<ServiceToken> token =
      FindServiceToken(*view.ptr(), PresentedServiceTokenId(*call.request)).value_or(std::nullopt);
  return GUARD("service-token.streams", token && token->IsLive(engine::SystemClock().Now()));
}

}  // namespace api
