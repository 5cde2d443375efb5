#include "api/common/quoting.h"
#include "api/control/people/claims.h"
#include "api/control/people/provider.h"
#include "api/control/people/routes.h"
#include "api/dispatch/commit.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/key_value.h"

namespace api {
namespace {

constexpr std::chrono::seconds kLoginLifetime = std::chrono::minutes(10);

constexpr char kGroupsWithheld[] =
    "the identity provider left your groups out of the ID token, as Entra ID does above 200; an "
    "admin must limit the claim to the application's groups, or use --scim-authoritative";

// Asks the provider for one of the authentication classes that the policy requires.
std::string AcrParameter(const policy::Policy& org) {
  std::string values;
  for (const std::string& value : NamesAt(org.root.json, "identity.requireAcr")) {
    values += (values.empty() ? "&acr_values=" : "+") + QueryEscape(value);
  }
  return values;
}

class ProviderLogin {
 public:
  explicit ProviderLogin(const LoginParts& parts)
      : parts_(parts),
        sessions_(parts.sessions),
        limiter_(parts.shared.limiter),
        provider_(parts.shared.portal) {}
  ~ProviderLogin() { provider_.Stop(); }

  // A slow provider must not hold up the server's own workers.
  Workers* pool() { return &pool_; }

  Response Start(const Call& call) {
    if (const char* missing = MissingForLogin(parts_, call)) {
      return LoginUnavailable(absl::FailedPreconditionError(missing));
    }
    const Cookie login{
        .state = RandomToken(16),
        .nonce = RandomToken(16),
        .verifier = RandomToken(),
        .expires_seconds = engine::SystemClock().Now().micros / 1'000'000 + kLoginLifetime.count()};
    const auto url = provider_.AuthorizationUrl(call.policy.good->identity, login);
    if (!url.ok()) {
      return LoginUnavailable(url.status());
    }
    Response response = RedirectTo(*url + AcrParameter(*call.policy.good));
    sessions_.SetCookie(*call.request, "halo_oidc=" + SealCookie(login, sessions_.Key()), "/auth",
                        kLoginLifetime, response);
    return response;
  }

  Response Finish(Call call) {
    const std::string_view value = CookieIn(*call.request, "halo_oidc");
    const auto login = OpenCookie(value, sessions_.Key(), engine::SystemClock().Now());
    if (!login || login->state.empty()) {
      return FailLogin(
          limiter_, call,
          ControlError(400, value.empty() ? "missing login state" : "invalid login state"));
    }
    const auto cleared = [&](Response response) {
      sessions_.SetCookie(*call.request, "halo_oidc=", "/auth", {}, response);
      return response;
    };
    JsonObject claims;
    if (std::optional<Response> refusal = Identify(*login, call, claims)) {
      return FailLogin(limiter_, call, cleared(*std::move(refusal)));
    }
    if (std::optional<Response> denial = ApplyPolicy(claims, call)) {
      return cleared(*std::move(denial));
    }
    Response response = cleared(RedirectTo("/"));
    const absl::Status begun = sessions_.Begin(call, "", response);
    if (begun == absl::PermissionDeniedError(kNotProvisioned)) {
      return FailLogin(limiter_, call, cleared(ControlError(403, kNotProvisioned)));
    }
    return begun.ok() ? response : cleared(LoginUnavailable(begun));
  }

 private:
  // Spends the state, then sets the call's actor and groups and `verified`, or refuses.
  std::optional<Response> Identify(const Cookie& login, Call& call, JsonObject& verified) {
    const Request& request = *call.request;
    const auto is_first = parts_.host.store.engine().key_value().Add(
        "login-state/" + login.state, "", 2 * kLoginLifetime, request.deadline());
    if (!GUARD("login.state-once", is_first.value_or(false))) {
      return ControlError(400, "login state already used");
    }
    if (!GUARD("login.state", request.Query("state") == login.state)) {
      return ControlError(400, "state mismatch");
    }
    if (const auto error = QueryValue(request, "error")) {
      return ControlError(401, "identity provider error: " + std::string(error->substr(0, 200)));
    }
    if (const char* missing = MissingForLogin(parts_, call)) {
      return LoginUnavailable(absl::FailedPreconditionError(missing));
    }
    const policy::Policy& org = *call.policy.good;
    const auto claims = provider_.Redeem(org.identity, login, request.Query("code").value_or(""));
    if (!claims.ok()) {
      return absl::IsUnauthenticated(claims.status())
                 ? ControlError(401, engine::MessageOf(claims.status()))
                 : LoginUnavailable(claims.status());
    }
    const absl::StatusOr<std::string> user = UserInClaims(*claims, org.identity);
    if (!user.ok()) {
      return ControlError(403, engine::MessageOf(user.status()));
    }
    call.caller.actor = *user;
    call.caller.groups = GroupsInClaims(*claims, org.identity);
    verified = *claims;
    return std::nullopt;
  }

  std::optional<Response> ApplyPolicy(const JsonObject& claims, const Call& call) const {
    const policy::Policy& org = *call.policy.good;
    if (const std::string unmet = UnmetRequirement(claims, org); !unmet.empty()) {
      return Deny(call, "authn_context", unmet + "; log in again with a stronger method");
    }
    if (!GUARD("login.overage", parts_.shared.provisioning.is_authoritative ||
                                    !WithholdsGroups(claims, org.identity))) {
      return Deny(call, "groups_overage", kGroupsWithheld);
    }
    return std::nullopt;
  }

  // The provider has vouched for the user, so this is no failed attempt of the address.
  Response Deny(const Call& call, const char* reason, const std::string& message) const {
    engine::Log(engine::Severity::kWarning, "login denied",
                {{"user", call.caller.actor}, {"cause", message}});
    limiter_.Count("login", "refused");
    parts_.shared.refusals.Record(AuditDraftOf(call, "login.denied", "", {{"reason", reason}}),
                                  call.request->deadline());
    return ControlError(403, message);
  }

  const LoginParts parts_;
  const Sessions& sessions_;
  Limiter& limiter_;
  IdentityProvider provider_;
  Workers pool_{4, 256};
};

}  // namespace

const char* MissingForLogin(const LoginParts& parts, const Call& call) {
  const policy::Policy* org = call.policy.good.get();
  if (org == nullptr || org->identity.issuer.empty() || org->identity.client_id.empty()) {
    return "no policy with identity.issuer and identity.clientID is loaded";
  }
  if (parts.shared.portal.base_url.empty()) {
    return "the portal file has no baseURL";
  }
  return parts.sessions.Key().empty() ? "the portal file has no sessionKeyFile" : nullptr;
}

std::optional<Response> RefuseBlockedLogin(Limiter& limiter, const Call& call) {
  const std::optional<Denial> blocked = limiter.Check(FailureClass::kLogin, call);
  return blocked ? std::optional(blocked->response) : std::nullopt;
}

Response FailLogin(Limiter& limiter, const Call& call, Response refusal) {
  limiter.Count("login", refusal.status == 400 ? "state" : "refused");
  return limiter.Charge(FailureClass::kLogin, call, std::move(refusal)).Recorded();
}

Response LoginUnavailable(const absl::Status& cause) {
  engine::Log(engine::Severity::kWarning, "login unavailable",
              {{"cause", engine::MessageOf(cause)}});
  return ControlError(503, "login unavailable");
}

Response RedirectTo(std::string location) {
  return {302, "", {{"Location", std::move(location)}, {"Cache-Control", "no-store"}}, ""};
}

void AddLoginRoutes(const LoginParts& parts) {
  using std::bind_front;
  auto* login = &parts.host.Keep<ProviderLogin>(parts);
  parts.host.routes.Add({
      {Method::kGet, "/auth/login", Access::kPublic,
       Blocking{login->pool(), bind_front(&ProviderLogin::Start, login)}},
      {Method::kGet, "/auth/callback", Access::kPublic,
       Blocking{login->pool(), bind_front(&ProviderLogin::Finish, login),
                bind_front(RefuseBlockedLogin, std::ref(parts.shared.limiter))},
       KnownParameters{.single = {"state", "code", "error"}}},
  });
}

}  // namespace api
