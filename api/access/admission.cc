#include "api/access/admission.h"

#include <string_view>
#include <utility>

#include "api/access/authorization.h"
#include "api/access/csrf.h"
#include "api/access/service_account.h"
#include "api/http/problem.h"
#include "api/identity/bearer.h"
#include "api/identity/tenant_headers.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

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

bool HasIssuerToken(const Request& request, const IdentityOptions& options) {
  return options.jwt_enabled && std::ranges::any_of(options.issuers, [&](const auto& issuer) {
           return std::ranges::count(BearerToken(request.Header(issuer.header).value_or("")),
                                     '.') == 2;
         });
}

absl::StatusOr<RequestTenant> TenantOrDenial(std::variant<RequestTenant, std::string> resolved) {
  if (const auto* reason = std::get_if<std::string>(&resolved)) {
    return absl::PermissionDeniedError(*reason);
  }
  return std::get<RequestTenant>(std::move(resolved));
}

// A client has an issuer's token or no credential. Its claims or the gateway name its tenants.
absl::Status GrantToClient(Access access, const Request& request, const JsonObject& claims,
                           const IdentityOptions& options, Caller& caller) {
  const bool has_claims = options.tenant.enabled && options.tenant.claims_enabled;
  const auto tenant =
      TenantOrDenial(GUARD("tenant.claims-only", !has_claims)
                         ? ResolveTenant(request, options.tenant, options.trusted_proxies)
                         : ResolveTenantClaims(claims, options.tenant));
  if (!tenant.ok()) {
    SetGrants({}, access, caller);
    // A gateway may add the tenant only to requests for resources.
    return access == Access::kSelf && !has_claims ? absl::OkStatus() : tenant.status();
  }
  std::vector<Grant> grants;
  for (const auto& part : tenant->scope.parts()) {
    grants.push_back({tenant->is_system ? kSystemRole : kClientRole, part.dims});
  }
  SetGrants(std::move(grants), access, caller);
  caller.is_system = tenant->is_system;
  return absl::OkStatus();
}

// A configuration may give the name X-Halo-Tenant to a header of its own, whose values have no `=`.
bool HasTenantHeader(const Request& request, const TenantOptions& options) {
  const auto is_same = [](std::string_view name) { return EqualsIgnoreCase(name, kTenantHeader); };
  const auto value = request.Header(kTenantHeader);
  return value && (value->find('=') != std::string_view::npos ||
                   !GUARD_AGAINST("tenant.configured-header",
                                  is_same(options.system_header) ||
                                      std::ranges::any_of(options.dimensions, is_same,
                                                          &TenantDimension::header)));
}

TenantOptions WithoutTenantHeader(TenantOptions options) {
  for (TenantDimension& dimension : options.dimensions) {
    if (EqualsIgnoreCase(dimension.header, kTenantHeader)) {
      dimension.header.clear();
    }
  }
  return options;
}

// The configured headers of a caller with grants of its own count from every address.
absl::Status NarrowByDimensionHeaders(const Request& request, const IdentityOptions& options,
                                      bool is_operator, Caller& caller) {
  // A gateway that holds an operator's token and omits a header must not expose every tenant.
  // X-Halo-Tenant is no substitute, because the gateway may pass it on from its client.
  const bool may_be_gateway = is_operator && AnswersProblems(request) &&
                              !options.tenant.claims_enabled &&
                              options.trusted_proxies.Trust(request.remote_address());
  const TenantOptions headers = !may_be_gateway && HasTenantHeader(request, options.tenant)
                                    ? WithoutTenantHeader(options.tenant)
                                    : options.tenant;
  if (GUARD("tenant.named-confines", !NamesTenant(request, headers)) &&
      GUARD("tenant.operator-direct", !may_be_gateway)) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const RequestTenant named,
                   TenantOrDenial(ResolveTenant(request, headers, TrustedProxies(),
                                                /*may_be_partial=*/!caller.tenant.is_all())));
  caller.is_system = named.is_system;
  return NarrowToTenant(named.scope.parts().front().dims, options.tenant, caller);
}

// Every credential comes through here once it has its grants.
absl::Status ApplyTenantRules(Access access, const Request& request, const TenantOptions& options,
                              Caller& caller) {
  if (!GUARD("tenant.system-writes", !caller.is_system || Allows({kSystemRole}, access))) {
    return absl::PermissionDeniedError(
        "a system caller may report statuses but may not change resources");
  }
  if (!IsAboutResources(access) || !HasTenantHeader(request, options)) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(
      const projections::Tenancy named,
      ParseTenancyText(SingleHeader(request, kTenantHeader).value_or(""), kTenantHeader));
  return NarrowToTenant(named, options, caller);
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

Response RefuseByGrants(const Request& request, const absl::Status& why) {
  return RefuseRequest(
      request,
      absl::IsInvalidArgument(why) ? ProblemCode::kValidation : ProblemCode::kPermissionDenied,
      engine::MessageOf(why));
}

std::optional<Response> RefuseUnknownTenants(const TenantOptions& options, const Request& request,
                                             const engine::View& view) {
  const absl::Status checked = CheckStoredTenants(options, view);
  if (checked.ok()) {
    return std::nullopt;
  }
  return RefuseRequest(request, ProblemCode::kUnavailable, engine::MessageOf(checked))
      .With("Retry-After", "1");
}

std::optional<Response> Admission::NameTenant(Access access, const Request& request,
                                              Caller& caller) const {
  if (!IsAboutResources(access)) {
    return std::nullopt;
  }
  const IdentityOptions& options = authenticator_.options();
  absl::Status status;
  if (options.tenant.enabled) {
    status = NarrowByDimensionHeaders(request, options, OperatorOf(request).has_value(), caller);
  }
  status.Update(ApplyTenantRules(access, request, options.tenant, caller));
  return status.ok() ? std::nullopt : std::optional(RefuseByGrants(request, status));
}

Gate* Admission::GateFor(Access access, const Request& request) const {
  const auto gate =
      std::ranges::find_if(gates_, [&](const Gate* each) { return each->Claims(access, request); });
  return gate == gates_.end() ? nullptr : *gate;
}

std::string Admission::AddressOf(const Request& request) const {
  return authenticator_.options().trusted_proxies.ClientOf(request);
}

bool Admission::MayHaveCredential(const Request& request) const {
  const auto has = [&request](std::string_view name) { return request.Header(name).has_value(); };
  return has("Authorization") || has("Cookie") ||
         std::ranges::any_of(authenticator_.options().issuers, has, &IssuerOptions::header);
}

Denial Admission::DenialOf(Access access, Call& call, Response refusal) const {
  const std::string_view token = BearerToken(call.request->Header("Authorization").value_or(""));
  // A client whose JWT has expired guesses nothing, and must be told to get a new one.
  const bool is_for_issuer = TakesIssuerTokens(access) && authenticator_.enabled() &&
                             !authenticator_.options().issuers.empty() &&
                             std::ranges::count(token, '.') == 2;
  const bool is_guess = refusal.status == 401 && !token.empty() && !is_for_issuer &&
                        (IsForPeople(access) || IsResourceApi(access));
  if (GUARD("admin.guesses", !is_guess) || !guess_limit_ || tokens().empty()) {
    return {std::move(refusal)};
  }
  call.caller.address = AddressOf(*call.request);
  return guess_limit_(call, std::move(refusal));
}

bool Admission::StillAdmits(const Call& call, const ProvenView& view) const {
  if (call.kinds != nullptr && !CheckStoredTenants(tenants(), *view.ptr()).ok()) {
    return false;
  }
  return call.gate != nullptr ? call.gate->StillAdmits(call, view)
                              : !call.caller.is_admin || OperatorOf(*call.request).has_value();
}

Admission::Verdict Admission::JudgeOperator(Access access, const Request& request) const {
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
  SetGrants({Grant{"admin"}}, access, caller);
  std::optional<Response> refusal = NameTenant(access, request, caller);
  return refusal ? Verdict(*std::move(refusal)) : std::move(caller);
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
  if (IsResourceApi(access) ||
      (TakesIssuerTokens(access) &&
       GUARD("access.needs-credential", HasIssuerToken(request, authenticator_.options())))) {
    verdict = JudgeResources(access, request, may_need_keys);
  } else if (IsForPeople(access)) {
    verdict = JudgeOperator(access, request);
  } else if (!GUARD("access.closed", access == Access::kPublic)) {
    verdict = RefuseCredentials(request, ProblemCode::kUnauthenticated,
                                "this route needs a credential that the server does not issue");
  }
  if (auto* caller = std::get_if<Caller>(&verdict)) {
    caller->address = AddressOf(request);
  }
  return verdict;
}

Admission::Verdict Admission::JudgeResources(Access access, const Request& request,
                                             bool may_need_keys) const {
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
  if (GUARD("tenant.operator-only", caller->is_admin)) {
    SetGrants({Grant{"admin"}}, access, *caller);
    std::optional<Response> refusal = NameTenant(access, request, *caller);
    return refusal ? Verdict(*std::move(refusal)) : std::move(verdict);
  }
  absl::Status status = GrantToClient(access, request, claims, authenticator_.options(), *caller);
  status.Update(ApplyTenantRules(access, request, authenticator_.options().tenant, *caller));
  return status.ok() ? std::move(verdict) : RefuseByGrants(request, status);
}

}  // namespace api
