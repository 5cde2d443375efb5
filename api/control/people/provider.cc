#include "api/control/people/provider.h"

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/common/shortened.h"
#include "api/control/people/claims.h"
#include "api/control/shared/issuer_access.h"
#include "api/identity/base64.h"
#include "api/identity/token.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::size_t kMaxProviderAnswer = std::size_t{1} << 20;

bool IsProviderOutage(int status) {
  return status >= 500 || status == 408 || status == 429;
}

policy::Names ScopesOfLogin(const policy::Policy& org, const Discovery& endpoints,
                            bool wants_groups) {
  const auto has = [](const policy::Names& scopes, std::string_view scope) {
    return std::ranges::find(scopes, scope) != scopes.end();
  };
  policy::Names given = org.identity.scopes;
  if (has(given, "openid")) {
    return given;
  }
  if (given.empty() && wants_groups && has(endpoints.scopes, "groups")) {
    given.emplace_back("groups");
  }
  policy::Names scopes = {"openid", "profile", "email"};
  for (const std::string& scope : given) {
    if (!has(scopes, scope)) {
      scopes.push_back(scope);
    }
  }
  return scopes;
}

absl::Status ProviderUnavailable(const absl::Status& cause) {
  return absl::UnavailableError(engine::MessageOf(cause));
}

}  // namespace

std::string ProviderErrorText(std::string_view error, std::string_view description) {
  std::string text(error);
  if (!description.empty()) {
    text.append(": ").append(description);
  }
  return ShortenedToBytes(std::move(text), 600);
}

FetchOptions IdentityProvider::IssuerOf(const policy::Policy& org) const {
  return AccessToIssuer(org.identity.issuer, org.identity.ca_file, portal_);
}

// The last good document stays in use while the provider gives no other.
absl::StatusOr<Discovery> IdentityProvider::Endpoints(const FetchOptions& issuer,
                                                      engine::Duration max_age) {
  const engine::Duration now = engine::SystemClock().SinceBoot();
  std::optional<Discovery> last;
  {
    engine::MutexLock lock(mutex_);
    if (const auto known = discovered_.find(issuer.url); known != discovered_.end()) {
      if (now - known->second.asked_at < max_age && max_age > engine::Duration::zero()) {
        return known->second.endpoints;
      }
      known->second.asked_at = now;
      last = known->second.endpoints;
    }
  }
  absl::StatusOr<Discovery> found = Discover(issuer, stop_);
  if (found.ok() && (found->authorization_endpoint.empty() || found->token_endpoint.empty())) {
    found = absl::UnavailableError(
        "the provider must publish an authorization_endpoint and a token_endpoint with https");
  }
  if (found.ok()) {
    engine::MutexLock lock(mutex_);
    discovered_[issuer.url] = {*found, now};
    return found;
  }
  if (!last) {
    return absl::UnavailableError("identity.issuer: " + engine::MessageOf(found.status()));
  }
  engine::Log(engine::Severity::kWarning, "the login uses an earlier discovery document",
              {{"cause", engine::MessageOf(found.status())}});
  return *std::move(last);
}

std::string IdentityProvider::RedirectParameter() const {
  return "redirect_uri=" + QueryEscape(portal_.base_url + "/auth/callback");
}

absl::StatusOr<std::string> IdentityProvider::AuthorizationUrl(const policy::Policy& org,
                                                               const Cookie& login,
                                                               bool wants_groups) {
  // Anybody can begin a login, so this does not ask the provider each time.
  ASSIGN_OR_RETURN(const Discovery endpoints, Endpoints(IssuerOf(org), std::chrono::minutes(1)));
  const policy::Names scopes = ScopesOfLogin(org, endpoints, wants_groups);
  std::string url = endpoints.authorization_endpoint;
  url += absl::StrFormat(
      "%cresponse_type=code&scope=%s&client_id=%s&%s&state=%s&nonce=%s"
      "&code_challenge=%s&code_challenge_method=S256",
      url.find('?') == std::string::npos ? '?' : '&', QueryEscape(JoinTexts(scopes, " ")),
      QueryEscape(org.identity.client_id), RedirectParameter(), login.state, login.nonce,
      EncodeBase64Url(engine::Sha256Of(login.verifier)));
  if (!org.identity.required_acr.empty()) {
    url += "&acr_values=" + QueryEscape(JoinTexts(org.identity.required_acr, " "));
  }
  // AD FS honours this scope only if it may answer with a form.
  if (std::ranges::any_of(scopes, [](const auto& one) { return one.ends_with("allatclaims"); })) {
    url += "&response_mode=form_post";
  }
  return url;
}

// A client is registered to send its secret either in a header or in the form, and discovery does
// not say which. So the form is the second attempt.
absl::StatusOr<JsonValue> IdentityProvider::Exchange(TransferRequest request,
                                                     const std::string& client,
                                                     const std::string& form) const {
  const std::string& plain_secret = portal_.oidc_client_secret;
  const std::string secret = QueryEscape(plain_secret);
  const std::string with_client =
      form + "&client_id=" + client + (secret.empty() ? "" : "&client_secret=" + secret);
  const std::string basic = "Basic " + EncodeBase64(client + ":" + secret);
  std::string cause = request.url;
  bool knows_client = false;
  for (int attempt = secret.empty() ? 1 : 0; attempt < 2; ++attempt) {
    request.headers = {{"Content-Type", "application/x-www-form-urlencoded"},
                       {"Accept", "application/json"}};
    if (attempt == 0) {
      request.headers.emplace_back("Authorization", basic);
    }
    request.body = attempt == 0 ? form : with_client;
    ASSIGN_OR_RETURN(const TransferAnswer answer, Transfer(request, stop_));
    JsonValue json = ParseJson(answer.body).value.value_or(nullptr);
    if (answer.status == 200 && json.is_object()) {
      return json;
    }
    const std::string error = TextAt(json, "error");
    std::string description = TextAt(json, "error_description");
    if (GUARD_AGAINST("login.log-secret", !secret.empty())) {
      description = Substitute(description, {{plain_secret, "***"}, {secret, "***"}});
    }
    cause += absl::StrFormat("%s answered %d %s", cause == request.url ? "" : "; then it",
                             answer.status, ProviderErrorText(error, description));
    // Some providers refuse the header with a bare 4xx.
    const bool is_refusal = answer.status / 100 == 4 && !IsProviderOutage(answer.status) &&
                            (attempt == 0 || !error.empty() || answer.status == 401);
    if (GUARD_AGAINST("login.outage", !is_refusal)) {
      return absl::UnavailableError(cause);
    }
    knows_client = knows_client || (answer.status != 401 && !error.empty() &&
                                    error != "invalid_client" && error != "unauthorized_client");
  }
  if (knows_client) {
    return absl::UnauthenticatedError(cause);
  }
  return absl::PermissionDeniedError(
      cause +
      "; check identity.clientID, or put a current secret into oidcClientSecretFile and restart");
}

// Keys are fetched for each login, so a rotated or withdrawn key needs no further care.
absl::StatusOr<JsonObject> IdentityProvider::Verify(const std::string& id_token,
                                                    const policy::Policy& org,
                                                    const Discovery& endpoints) const {
  if (id_token.empty()) {
    return absl::InvalidArgumentError("the provider sent none; allow the client the scope openid");
  }
  ASSIGN_OR_RETURN(const Token token, Token::Parse(id_token, EdDsa::kRefused, kMaxProviderAnswer));
  const auto keys = FetchDiscoveredKeys(IssuerOf(org), endpoints, EdDsa::kRefused, stop_);
  if (!keys.ok()) {
    return ProviderUnavailable(keys.status());
  }
  if (!GUARD("login.signature", token.CheckSignature(*keys) == SignatureVerdict::kGood)) {
    return absl::InvalidArgumentError("no key of " + endpoints.jwks_uri +
                                      " signed it; let the client use the provider's own keys");
  }
  // The token is seconds old, so `exp` needs none of the leeway that CheckClaims gives.
  const engine::Timestamp now = engine::SystemClock().Now();
  JsonObject claims = token.Claims().value_or(JsonObject());
  const policy::Identity& identity = org.identity;
  const auto claim = [&claims](const char* name) {
    return claims.contains(name) ? claims.at(name) : JsonValue();
  };
  const ClaimVerdict verdict =
      CheckClaims(claims, {IssuerAsInToken(claims, identity.issuer), identity.client_id}, now);
  const bool is_late = NumberAt(claim("exp"), "") * 1e6 <= static_cast<double>(now.micros);
  if (!GUARD("login.claims", verdict == ClaimVerdict::kGood && !is_late)) {
    const JsonObject found{
        {"iss", claim("iss")}, {"aud", claim("aud")}, {"nbf", claim("nbf")}, {"exp", claim("exp")}};
    return absl::InvalidArgumentError(absl::StrFormat(
        "it has %s, but identity.issuer is %s, identity.clientID is %s and the clock says %d",
        ProviderErrorText(CanonicalJson(found), ""), identity.issuer, identity.client_id,
        now.micros / 1'000'000));
  }
  return claims;
}

// An outage fails the login, which would otherwise lack its groups and escape their limits. A
// refusal does not: AD FS always refuses, and the ID token may be enough.
absl::Status IdentityProvider::AskUserInfo(TransferRequest request, const std::string& access_token,
                                           JsonObject& claims) const {
  const auto go_on_without = [&request](const std::string& cause) {
    engine::Log(engine::Severity::kWarning, "the login goes on without UserInfo",
                {{"cause", request.url + " " + cause}});
    return absl::OkStatus();
  };
  if (access_token.empty() ||
      std::ranges::any_of(access_token, [](char c) { return c < ' ' || c > '~'; })) {
    return go_on_without("needs an access token, and the provider sent none");
  }
  request.headers = {{"Authorization", "Bearer " + access_token}, {"Accept", "application/json"}};
  ASSIGN_OR_RETURN(const TransferAnswer answer, Transfer(request, stop_));
  const std::string answered =
      ProviderErrorText(absl::StrFormat("answered %d", answer.status), answer.challenge);
  if (GUARD_AGAINST("login.userinfo-outage", IsProviderOutage(answer.status))) {
    return absl::UnavailableError(request.url + " " + answered);
  }
  const JsonValue info = ParseJson(answer.body).value.value_or(nullptr);
  if (answer.status != 200 || !info.is_object()) {
    return go_on_without(answer.status == 200 ? "sent no JSON; switch signed answers off"
                                              : answered);
  }
  return AddUserInfo(info.get_object(), claims) ? absl::OkStatus()
                                                : go_on_without("describes another subject");
}

absl::StatusOr<JsonObject> IdentityProvider::Redeem(const policy::Policy& org, const Cookie& login,
                                                    std::string_view code, bool wants_groups) {
  const FetchOptions issuer = IssuerOf(org);
  ASSIGN_OR_RETURN(const Discovery endpoints, Endpoints(issuer, engine::Duration::zero()));
  const auto request_to = [&issuer](const std::string& url) {
    return TransferRequest{
        .url = url, .ca_file = issuer.ca_file, .max_answer_bytes = kMaxProviderAnswer};
  };
  ASSIGN_OR_RETURN(
      const JsonValue tokens,
      Exchange(request_to(endpoints.token_endpoint), QueryEscape(org.identity.client_id),
               absl::StrFormat("grant_type=authorization_code&code=%s&code_verifier=%s&%s",
                               QueryEscape(code), login.verifier, RedirectParameter())));
  ASSIGN_OR_RETURN(JsonObject claims, Verify(TextAt(tokens, "id_token"), org, endpoints));
  if (!GUARD("login.nonce", TextIn(claims, "nonce") == login.nonce)) {
    return absl::AbortedError("the provider must copy the request's nonce into the ID token");
  }
  const std::string& info = endpoints.userinfo_endpoint;
  if (!info.empty() && LacksClaims(claims, org, wants_groups && UserInfoMayHaveGroups(info))) {
    const absl::Status asked =
        AskUserInfo(request_to(info), TextAt(tokens, "access_token"), claims);
    if (!asked.ok()) {
      return absl::UnavailableError(
          engine::MessageOf(asked) +
          "; the ID token lacks a claim, so the server must reach this UserInfo endpoint");
    }
  }
  return claims;
}

}  // namespace api
