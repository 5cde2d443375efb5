#include "api/dispatch/admission.h"

#include <string_view>
#include <utility>

#include "api/dispatch/csrf.h"
#include "api/dispatch/service_account.h"
#include "api/http/problem.h"
#include "api/identity/bearer.h"
#include "api/identity/tenant_headers.h"
#include "engine/base/guard.h"

namespace api {
namespace {

Response RefuseCredentials(const Request& request, ProblemCode code, std::string_view detail) {
  Response response = RefuseRequest(request, code, detail);
  if (code == ProblemCode::kUnavailable) {
    response.With("Retry-After", "1");
    return response;
  }
  response.With("WWW-Authenticate", code == ProblemCode::kUnauthenticated
                                        ? "Bearer"
                                        : "Bearer error=\"invalid_token\"");
  return response;
}

bool IsStatusReport(const Request& request) {
  return request.method() == Method::kPut ||
         (request.method() == Method::kPost && request.route().ends_with("/{id}/statuses"));
}

bool CreatesResource(const Request& request) {
  // The path of a collection names its owners by other variables.
  return request.method() == Method::kPost && AnswersProblems(request) &&
         request.route().find("/{id}/") == std::string_view::npos;
}

// Reports of statuses are what the system is for; the rest is for tenants to change.
bool MaySystemDo(const Request& request) {
  return !IsMutation(request) || IsStatusReport(request);
}

enum class CallerKind {
  kClient,  // It has an issuer's token or no credential, and cannot choose its tenant.
  kOperator,
  kSessionOrServiceToken,
};

// Whether a caller that may choose its tenant acts on all of them. An operator's request for
// resources that may have come through the gateway does not: a gateway that holds an operator's
// token and omits a header must not expose every tenant. A new resource always needs a tenant.
bool IsForAllTenants(CallerKind kind, const Request& request, const IdentityOptions& options) {
  if (GUARD_AGAINST("tenant.named-confines", NamesTenant(request, options.tenant))) {
    return false;
  }
  const bool is_direct = kind != CallerKind::kOperator || options.tenant.claims_enabled ||
                         !options.trusted_proxies.Trust(request.remote_address());
  return !AnswersProblems(request) ||
         GUARD("tenant.operator-direct", is_direct && !CreatesResource(request));
}

std::variant<RequestTenant, std::string> TenantOfCaller(CallerKind kind, const Request& request,
                                                        const JsonObject& claims,
                                                        const IdentityOptions& options) {
  if (!options.tenant.enabled) {
    return RequestTenant{};
  }
  if (GUARD("tenant.operator-only", kind != CallerKind::kClient)) {
    if (IsForAllTenants(kind, request, options)) {
      return RequestTenant{};
    }
    // Such a caller's headers count from every address.
    return ResolveTenant(request, options.tenant, TrustedProxies());
  }
  return GUARD("tenant.claims-only", !options.tenant.claims_enabled)
             ? ResolveTenant(request, options.tenant, options.trusted_proxies)
             : ResolveTenantClaims(claims, options.tenant);
}

// Gives the caller its tenant, or returns the refusal. Every credential comes through here.
std::optional<Response> ApplyTenantRules(CallerKind kind, const Request& request,
                                         const JsonObject& claims, const IdentityOptions& options,
                                         Caller& caller) {
  auto tenant = TenantOfCaller(kind, request, claims, options);
  if (const auto* reason = std::get_if<std::string>(&tenant)) {
    return RefuseRequest(request, ProblemCode::kPermissionDenied, *reason);
  }
  auto& resolved = std::get<RequestTenant>(tenant);
  if (!GUARD("tenant.system-writes", !resolved.is_system || MaySystemDo(request))) {
    return RefuseRequest(request, ProblemCode::kPermissionDenied,
                         "a system caller may report statuses but may not change resources");
  }
  caller.tenant = std::move(resolved.scope);
  caller.is_system = resolved.is_system;
  return std::nullopt;
}

}  // namespace

void Admission::SetTokens(AdminTokens tokens) {
  engine::MutexLock lock(mutex_);
  tokens_ = std::move(tokens);
}

std::optional<std::string> Admission::OperatorOf(const Request& request) const {
  engine::MutexLock lock(mutex_);
  return tokens_.NameOf(request);
}

bool Admission::IsOperatorToken(std::string_view token) const {
  engine::MutexLock lock(mutex_);
  return tokens_.NameOfToken(token).has_value();
}

AdminTokens Admission::tokens() const {
  engine::MutexLock lock(mutex_);
  return tokens_;
}

std::optional<Response> Admission::NameTenant(Call& call) const {
  const CallerKind kind =
      OperatorOf(*call.request) ? CallerKind::kOperator : CallerKind::kSessionOrServiceToken;
  return ApplyTenantRules(kind, *call.request, {}, authenticator_.options(), call.caller);
}

Gate* Admission::GateFor(Access access, const Request& request) const {
  const auto gate =
      std::ranges::find_if(gates_, [&](const Gate* each) { return each->Claims(access, request); });
  return gate == gates_.end() ? nullptr : *gate;
}

std::string Admission::AddressOf(const Request& request) const {
  return authenticator_.options().trusted_proxies.ClientOf(request);
}

bool Admission::IsOpenTo(const Request& request) const {
  return GUARD("open.forwarded",
               authenticator_.options().is_open_to_forwarded || !IsForwarded(request));
}

Denial Admission::DenialOf(Access access, Call& call, Response refusal) const {
  const std::string_view token = BearerToken(call.request->Header("Authorization").value_or(""));
  // A client whose JWT has expired guesses nothing, and must be told to get a new one.
  const bool is_for_issuer = authenticator_.enabled() &&
                             !authenticator_.options().issuers.empty() &&
                             std::ranges::count(token, '.') == 2;
  const bool is_guess = refusal.status == 401 && !token.empty() &&
                        (IsForPeople(access) || (access == Access::kResources && !is_for_issuer));
  if (GUARD("admin.guesses", !is_guess) || !guess_limit_ || tokens().empty()) {
    return {std::move(refusal)};
  }
  call.caller.address = AddressOf(*call.request);
  return guess_limit_(call, std::move(refusal));
}

bool Admission::StillAdmits(const Call& call, const ProvenView& view) const {
  return call.gate != nullptr ? call.gate->StillAdmits(call, view)
                              : !call.caller.is_admin || OperatorOf(*call.request).has_value();
}

Admission::Verdict Admission::JudgeOperator(const Request& request) const {
  const std::optional<std::string> name = OperatorOf(request);
  if (!GUARD("admin.required", name.has_value())) {
    const bool presented = request.Header("Authorization").has_value();
    Response refusal = ControlError(401, presented ? "invalid token" : "login required");
    refusal.With("WWW-Authenticate", presented ? "Bearer error=\"invalid_token\"" : "Bearer");
    return refusal;
  }
  if (!GUARD("admin.same-origin", !MayBeForged(request))) {
    return ControlError(403, "cross-origin request rejected");
  }
  Caller caller;
  caller.actor = name.value_or("");
  caller.roles = {"admin"};
  caller.is_admin = true;
  return caller;
}

Admission::Verdict Admission::Authenticate(const Request& request, bool may_need_keys,
                                           JsonObject& claims) const {
  Caller caller;
  if (std::optional<std::string> name = OperatorOf(request)) {
    caller.actor = *std::move(name);
    caller.is_admin = true;
    return caller;
  }
  if (!authenticator_.enabled()) {
    if (!IsOpenTo(request)) {
      return RefuseCredentials(request, ProblemCode::kUnauthenticated,
                               "a request through a proxy needs an operator's token or a session");
    }
    return caller;
  }
  AuthVerdict verdict = authenticator_.Check(request, may_need_keys);
  if (const auto* needs = std::get_if<NeedsKeys>(&verdict)) {
    return *needs;
  }
  if (auto* refused = std::get_if<Unauthenticated>(&verdict);
      !GUARD("identity.required", refused == nullptr)) {
    return RefuseCredentials(request, refused->code, refused->detail);
  }
  auto* known = std::get_if<Authenticated>(&verdict);
  const bool has_name = known != nullptr && known->actor.has_value();
  if (!GUARD("identity.named", has_name || !IsMutation(request))) {
    return RefuseCredentials(request, ProblemCode::kUnauthenticated,
                             "the token names no user; writes need one");
  }
  if (has_name && GUARD_AGAINST("identity.service-account", IsServiceAccount(*known->actor))) {
    return RefuseCredentials(request, ProblemCode::kInvalidCredentials, kServiceAccountReserved);
  }
  if (has_name) {
    caller.actor = *known->actor;
  }
  if (known != nullptr) {
    caller.until = known->until;
    claims = std::move(known->claims);
  }
  return caller;
}

Admission::Verdict Admission::Judge(Access access, const Request& request,
                                    bool may_need_keys) const {
  Verdict verdict = Caller();
  if (access == Access::kResources) {
    verdict = JudgeResources(request, may_need_keys);
  } else if (IsForPeople(access)) {
    verdict = JudgeOperator(request);
  } else if (!GUARD("access.closed", access == Access::kPublic)) {
    verdict = RefuseCredentials(request, ProblemCode::kUnauthenticated,
                                "this route needs a credential that the server does not issue");
  }
  if (auto* caller = std::get_if<Caller>(&verdict)) {
    caller->address = AddressOf(request);
  }
  return verdict;
}

Admission::Verdict Admission::JudgeResources(const Request& request, bool may_need_keys) const {
  JsonObject claims;
  Verdict verdict = Authenticate(request, may_need_keys, claims);
  auto* caller = std::get_if<Caller>(&verdict);
  if (caller == nullptr) {
    return verdict;
  }
  // A page of another site, open in a browser on this machine, must not reach an open server.
  if (!GUARD("resources.same-origin", !MayBeForged(request, authenticator_.enabled()))) {
    return RefuseRequest(request, ProblemCode::kPermissionDenied, "Cross-origin request rejected");
  }
  const CallerKind kind = caller->is_admin ? CallerKind::kOperator : CallerKind::kClient;
  if (auto refusal = ApplyTenantRules(kind, request, claims, authenticator_.options(), *caller)) {
    return *std::move(refusal);
  }
  return verdict;
}

}  // namespace api
