#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/control/people/claims.h"
#include "api/control/people/page.h"
#include "api/control/people/provider.h"
#include "api/control/people/routes.h"
#include "api/dispatch/commit.h"
#include "api/http/path_prefix.h"
#include "api/identity/claim_path.h"
#include "api/identity/secrets.h"
#include "engine/backend/key_value.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::chrono::seconds kLoginLifetime = std::chrono::minutes(10);

// Each login has a cookie of this name followed by its state, so that tabs do not collide.
constexpr std::string_view kTabCookie = "halo_oidc_";
// Proxies limit the size of a request's headers.
constexpr std::size_t kMaxLoginTabs = 6;

// The state of a login that does not ask for the scope `groups` by itself begins with this.
constexpr char kPlainLoginMark[] = "plain.";

constexpr std::array<std::string_view, 4> kCallbackParameters = {"state", "code", "error",
                                                                 "error_description"};

constexpr char kGroupsWithheld[] =
    "the identity provider left your groups out of the ID token, as Entra ID does above 200; an "
    "admin must limit the claim to the application's groups, or use --scim-authoritative";

Response LoginRedirect(std::string location) {
  return {302, "", {{"Location", std::move(location)}, {"Cache-Control", "no-store"}}, ""};
}

void LogLoginFault(const Call& call, std::string_view what, std::string_view cause) {
  const std::string user = call.caller.actor == kSystemActor ? "" : call.caller.actor;
  engine::Log(engine::Severity::kWarning, what,
              {{"cause", cause}, {"user", user}, {"request_id", call.request->id()}});
}

// The names of the claims show an admin what the provider sends, and hold no personal data.
std::string ClaimsFound(const JsonObject& claims) {
  std::vector<std::string> names;
  for (const auto& claim : claims) {
    names.emplace_back(claim.key());
  }
  return ProviderErrorText("the provider sent the claims", JoinTexts(names, ", "));
}

// Returns the names of the request's cookies of single logins. Browsers send the oldest first.
std::vector<std::string> TabCookiesIn(const Request& request) {
  std::vector<std::string> names;
  const std::string_view all = request.Header("Cookie").value_or("");
  for (std::size_t at = all.find(kTabCookie); at != std::string_view::npos && names.size() < 32;
       at = all.find(kTabCookie, at + 1)) {
    const std::string_view pair = all.substr(at, 64);
    const std::string_view name = pair.substr(0, pair.find('='));
    if (IsWordWith(name, "-_.")) {
      names.emplace_back(name);
    }
  }
  return names;
}

// A browser sends no cookie of `SameSite=Lax` with another site's form, but it does after a
// redirect.
Response RedirectCallbackForm(const Portal& portal, const Call& call) {
  RequestParts parts;
  parts.target = "/?" + std::string(call.request->body().substr(0, 16384));
  const Request form(std::move(parts));
  std::vector<std::string> query;
  for (const std::string_view name : kCallbackParameters) {
    if (const auto value = form.Query(name)) {
      query.push_back(std::string(name) + "=" + QueryEscape(*value));
    }
  }
  Response response =
      LoginRedirect(PathPrefixOf(portal.base_url) + "/auth/callback?" + JoinTexts(query, "&"));
  response.status = 303;
  return response;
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

  Response Start(const Call& call) { return Begin(call, ""); }

  Response Finish(const Call& call) {
    const Request& request = *call.request;
    const std::string_view state = request.Query("state").value_or("");
    const std::string own_name = std::string(kTabCookie).append(state);
    const std::string_view value = IsWordWith(state, "-_.") ? CookieIn(request, own_name) : "";
    const auto login = OpenCookie(value, sessions_.Key(), engine::SystemClock().Now());
    if (value.empty()) {
      return RefuseState(call, "missing login state",
                         "the browser sent no cookie of this login: it is over ten minutes old, "
                         "or it began at another address than baseURL");
    }
    if (!login || login->state.empty()) {
      return RefuseState(call, "invalid login state",
                         "the login is over ten minutes old, or the replicas differ in their "
                         "sessionKeyFile or their clocks");
    }
    if (!GUARD("login.state", state == login->state)) {
      return RefuseState(call, "state mismatch", "the browser's cookie is of another login");
    }
    Response cleared;
    sessions_.SetCookie(request, own_name + "=", "/auth", {}, cleared);
    // This goes first, because the answer may begin another login.
    Response response = Complete(*login, call);
    response.headers.insert(response.headers.begin(), cleared.headers.begin(),
                            cleared.headers.end());
    return response;
  }

 private:
  Response Begin(const Call& call, const std::string& mark) {
    if (const char* missing = MissingForLogin(parts_, call)) {
      return LoginUnavailable(call, absl::FailedPreconditionError(missing));
    }
    const Cookie login{
        .state = mark + RandomToken(16),
        .nonce = RandomToken(16),
        .verifier = RandomToken(),
        .expires_seconds = engine::SystemClock().Now().micros / 1'000'000 + kLoginLifetime.count()};
    const auto url =
        provider_.AuthorizationUrl(*call.policy.good, login, NeedsGroups() && mark.empty());
    if (!url.ok()) {
      return LoginUnavailable(call, url.status());
    }
    const Request& request = *call.request;
    Response response = LoginRedirect(*url);
    const std::vector<std::string> tabs = TabCookiesIn(request);
    for (std::size_t i = 0; i + kMaxLoginTabs <= tabs.size(); ++i) {
      sessions_.SetCookie(request, tabs[i] + "=", "/auth", {}, response);
    }
    const std::string value = "=" + SealCookie(login, sessions_.Key());
    sessions_.SetCookie(request, std::string(kTabCookie) + login.state + value, "/auth",
                        kLoginLifetime, response);
    return response;
  }

  // The Back button repeats the callback of a login that has ended. The console checks the session.
  Response RefuseState(const Call& call, const char* error, const char* cause) {
    if (sessions_.Open(CookieIn(*call.request, kSessionCookie))) {
      // The session may have been revoked, and then this is a login that has failed.
      engine::Log(engine::Severity::kInfo, "a browser with a session cookie goes to the console",
                  {{"error", error}, {"cause", cause}, {"request_id", call.request->id()}});
      return RedirectToConsole(parts_);
    }
    return FailLogin(limiter_, call, 400, error, cause);
  }

  Response Complete(const Cookie& login, const Call& call) {
    const Request& request = *call.request;
    const auto is_first = parts_.host.store.engine().key_value().Add(
        "login-state/" + login.state, "", 2 * kLoginLifetime, request.deadline());
    if (!is_first.ok()) {
      return LoginUnavailable(call, is_first.status());
    }
    if (!GUARD("login.state-once", *is_first)) {
      return RefuseState(call, "login state already used", "the browser repeated a callback");
    }
    if (const auto error = QueryValue(request, "error")) {
      return AnswerProviderError(login, call, *error);
    }
    if (const char* missing = MissingForLogin(parts_, call)) {
      return LoginUnavailable(call, absl::FailedPreconditionError(missing));
    }
    const auto claims = provider_.Redeem(*call.policy.good, login,
                                         request.Query("code").value_or(""), NeedsGroups());
    return claims.ok() ? Admit(*claims, call) : AnswerFailedExchange(call, claims.status());
  }

  Response AnswerProviderError(const Cookie& login, const Call& call, std::string_view error) {
    const std::string text =
        ProviderErrorText(error, QueryValue(*call.request, "error_description").value_or(""));
    if (error == "server_error" || error == "temporarily_unavailable") {
      return LoginUnavailable(call, absl::UnavailableError("identity provider error: " + text));
    }
    const bool is_of_scopes = error == "invalid_scope";
    // Keycloak lists the scopes of the whole realm, and refuses those that the client lacks.
    if (is_of_scopes && !login.state.starts_with(kPlainLoginMark) && call.policy.good != nullptr &&
        call.policy.good->identity.scopes.empty()) {
      LogLoginFault(call, "the login begins again without the scope groups",
                    text + "; allow the client that scope, or set identity.scopes");
      return Begin(call, kPlainLoginMark);
    }
    return FailLogin(limiter_, call, 401, "identity provider error: " + text,
                     is_of_scopes ? "allow the client these scopes, or change identity.scopes"
                                  : "check at the provider that the user may use the client");
  }

  Response AnswerFailedExchange(const Call& call, const absl::Status& status) {
    const std::string cause = engine::MessageOf(status);
    switch (status.code()) {
      case absl::StatusCode::kPermissionDenied:
        // The fault is Halo's own, so it is no failed attempt of the address.
        limiter_.Count("login", "refused");
        return RefuseLoginRequest(call, 401, "code exchange failed", cause);
      case absl::StatusCode::kUnauthenticated:
        return FailLogin(limiter_, call, 401, "code exchange failed", cause);
      case absl::StatusCode::kInvalidArgument:
        return FailLogin(limiter_, call, 401, "id token invalid", cause);
      case absl::StatusCode::kAborted:
        return FailLogin(limiter_, call, 401, "nonce mismatch", cause);
      default:
        return LoginUnavailable(call, status);
    }
  }

  Response Admit(const JsonObject& claims, Call call) {
    const policy::Policy& org = *call.policy.good;
    const absl::StatusOr<std::string> user = UserInClaims(claims, org.identity);
    if (!user.ok()) {
      return FailLogin(limiter_, call, 403, engine::MessageOf(user.status()), ClaimsFound(claims));
    }
    call.caller.actor = *user;
    call.caller.groups = GroupsInClaims(claims, org);
    if (const auto unmet = FindUnmetRequirement(claims, *user, org)) {
      return Deny(call, unmet->reason, unmet->message, claims);
    }
    if (GUARD_AGAINST("login.overage", NeedsGroups() && WithholdsGroups(claims, org))) {
      return Deny(call, "groups_overage", kGroupsWithheld, claims);
    }
    const JsonValue* groups = ClaimAt(claims, org.identity.groups_claim);
    if (NeedsGroups() && call.caller.groups.empty() &&
        (groups == nullptr || *groups != JsonValue(JsonArray()))) {
      LogLoginFault(call, "a login has no groups claim",
                    absl::StrFormat("%s is missing or has no names; if the user has groups, check "
                                    "identity.groupsClaim and identity.scopes; %s",
                                    org.identity.groups_claim, ClaimsFound(claims)));
    }
    Response response = RedirectToConsole(parts_);
    const absl::Status begun = sessions_.Begin(call, "", response);
    if (begun == absl::PermissionDeniedError(kNotProvisioned)) {
      return FailLogin(limiter_, call, 403, kNotProvisioned,
                       "the directory needs an active user whose userName is this id");
    }
    return begun.ok() ? response : LoginUnavailable(call, begun);
  }

  // The provider has vouched for the user, so this is no failed attempt of the address.
  Response Deny(const Call& call, const char* reason, const std::string& message,
                const JsonObject& claims) const {
    LogLoginFault(call, "login denied", message + "; " + ClaimsFound(claims));
    limiter_.Count("login", "refused");
    parts_.shared.refusals.Record(AuditDraftOf(call, "login.denied", "", {{"reason", reason}}),
                                  call.request->deadline());
    return ControlError(403, message);
  }

  // Otherwise the directory gives them.
  bool NeedsGroups() const {
    const engine::ViewPtr view = parts_.host.store.main().Last();
    return !parts_.shared.provisioning.IsAuthoritative(*view).value_or(false);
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

std::optional<Response> RefuseBlockedLogin(const LoginParts& parts, const Call& call) {
  const std::optional<Denial> blocked = parts.shared.limiter.Check(FailureClass::kLogin, call);
  if (!blocked) {
    return std::nullopt;
  }
  LogLoginFault(call, "too many failed logins",
                "they came from " + call.caller.address +
                    "; if that is a proxy, name it in --trusted-proxy-cidrs");
  return blocked->response;
}

Response RefuseLoginRequest(const Call& call, int status, std::string_view error,
                            std::string_view cause) {
  LogLoginFault(call, error, cause);
  return ControlError(status, error);
}

Response FailLogin(Limiter& limiter, const Call& call, int status, std::string_view error,
                   std::string_view cause) {
  limiter.Count("login", status == 400 ? "state" : "refused");
  return limiter.Charge(FailureClass::kLogin, call, RefuseLoginRequest(call, status, error, cause))
      .Recorded();
}

Response LoginUnavailable(const Call& call, const absl::Status& cause) {
  return RefuseLoginRequest(call, 503, "login unavailable", engine::MessageOf(cause));
}

Response RedirectToConsole(const LoginParts& parts) {
  return LoginRedirect(PathPrefixOf(parts.shared.portal.base_url) + "/");
}

Blocking ForBrowsers(const LoginParts& parts, Blocking action) {
  const Portal* portal = &parts.shared.portal;
  action.run = [portal, run = std::move(action.run)](const Call& call) {
    return AsLoginPage(*portal, *call.request, run(call));
  };
  if (action.check) {
    action.check = [portal, check = std::move(action.check)](const Call& call) {
      const std::optional<Response> refusal = check(call);
      return refusal ? AsLoginPage(*portal, *call.request, *refusal) : refusal;
    };
  }
  return action;
}

void AddLoginRoutes(const LoginParts& parts) {
  using std::bind_front;
  auto* login = &parts.host.Keep<ProviderLogin>(parts);
  parts.host.routes.Add({
      {Method::kGet, "/auth/login", Access::kPublic,
       ForBrowsers(parts, {login->pool(), bind_front(&ProviderLogin::Start, login)})},
      {Method::kGet, "/auth/callback", Access::kPublic,
       ForBrowsers(parts, {login->pool(), bind_front(&ProviderLogin::Finish, login),
                           bind_front(RefuseBlockedLogin, parts)}),
       KnownParameters{.single = {kCallbackParameters.begin(), kCallbackParameters.end()}}},
      {Method::kPost, "/auth/callback", Access::kPublic,
       Blocking{login->pool(), bind_front(RedirectCallbackForm, std::cref(parts.shared.portal))}},
  });
}

}  // namespace api
