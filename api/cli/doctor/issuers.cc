// Tries the identity provider and the issuers of workloads, as a server would use them.

#include <absl/strings/str_format.h>

#include "api/cli/doctor/checks.h"
#include "api/common/quoting.h"
#include "api/control/shared/issuer_access.h"
#include "api/http_client/transfer.h"
#include "api/identity/base64.h"
#include "api/identity/discovery.h"
#include "api/identity/keys.h"
#include "api/identity/secrets.h"
#include "api/policy/fields.h"
#include "api/policy/validate.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli::doctor {
namespace {

struct IssuerTrial {
  const char* area;
  std::string name;
  std::string entry;  // Where the policy has its settings.
  const char* url_key;
  FetchOptions access;
  EdDsa eddsa;
};

std::string AdviceForFetch(const IssuerTrial& trial, const absl::Status& failure) {
  const std::string error = engine::LowerCase(engine::MessageOf(failure));
  const auto says = [&error](const char* words) { return error.find(words) != std::string::npos; };
  if (says("names the issuer")) {
    return absl::StrFormat("Set %s in %s to exactly that.", trial.url_key, trial.entry);
  }
  if (says("answered 401") || says("answered 403")) {
    return "Give it a valid bearer token with issuerTokenFiles in the file of --portal-config.";
  }
  if (says("certificate") || says("trust anchors") || says("the ca file")) {
    return absl::StrFormat("Set caFile in %s to a PEM file with its authority's certificate.",
                           trial.entry);
  }
  return absl::StrFormat("Check %s in %s, and that this machine can reach it.", trial.url_key,
                         trial.entry);
}

// Returns nothing after a failure of discovery or of the keys.
std::optional<Discovery> TryIssuer(const IssuerTrial& trial, Findings& findings) {
  const std::atomic<bool> never(false);
  const auto fail = [&](const std::string& what, std::string advice) {
    findings.Fail(trial.area, trial.name + " " + what, std::move(advice));
    return std::nullopt;
  };
  const absl::StatusOr<Discovery> endpoints = Discover(trial.access, never);
  if (!endpoints.ok()) {
    return fail("cannot be discovered: " + engine::MessageOf(endpoints.status()),
                AdviceForFetch(trial, endpoints.status()));
  }
  const absl::Status keys =
      FetchDiscoveredKeys(trial.access, *endpoints, trial.eddsa, never).status();
  if (absl::IsInvalidArgument(keys)) {
    return fail("has no key that Halo can use: " + engine::MessageOf(keys),
                "Make it sign tokens with RS256 and at least 2048 bits, or with ES256.");
  }
  if (!keys.ok()) {
    return fail("does not give its keys: " + engine::MessageOf(keys), AdviceForFetch(trial, keys));
  }
  findings.Ok(trial.area, trial.name + " answers and has keys");
  return *endpoints;
}

// A provider need not list its scopes, and may take one that it does not list.
void JudgeProviderScopes(const policy::Policy& policy, const policy::Names& offered,
                         Findings& findings) {
  const auto lacks = [&offered](const std::string& scope) {
    return !offered.empty() && std::ranges::count(offered, scope) == 0;
  };
  const policy::Names& asked = policy.identity.scopes;
  const bool gives_roles = std::ranges::any_of(
      policy.identity.roles, [](const auto& role) { return !role.second.groups.empty(); });
  if (gives_roles && policy.identity.groups_claim == "groups" && !asked.empty() &&
      std::ranges::count(asked, "groups") == 0 && std::ranges::count(offered, "groups") > 0) {
    findings.Warn("login", "the policy gives roles to groups, but does not ask for their scope",
                  "Add groups to identity.scopes.");
  }
  for (const std::string& scope : asked) {
    // AD FS lists a scope without the resource that a login writes before it.
    if (lacks(scope) && lacks(scope.substr(scope.rfind('/') + 1))) {
      findings.Warn("login", "the identity provider does not list the scope " + scope,
                    "Define the scope at the provider, or take it out of identity.scopes.");
    }
  }
  if (policy.identity.user_claim == "email" && lacks("email")) {
    findings.Warn("login", "the identity provider does not list the scope email",
                  "Allow that scope at the provider, or set identity.userClaim to another claim.");
  }
}

// Redeems a code that was never issued, so the provider issues nothing. Like a login, it sends the
// secret in a header and then in the form.
absl::StatusOr<TransferAnswer> RedeemUnknownCode(TransferRequest request, const std::string& client,
                                                 const Portal& portal) {
  const std::atomic<bool> never(false);
  const std::string secret = QueryEscape(portal.oidc_client_secret);
  std::string form = absl::StrFormat(
      "grant_type=authorization_code&code=%s&code_verifier=%s&redirect_uri=%s", RandomToken(),
      RandomToken(), QueryEscape(portal.base_url + "/auth/callback"));
  request.max_answer_bytes = std::size_t{1} << 20;
  request.headers = {{"Content-Type", "application/x-www-form-urlencoded"},
                     {"Accept", "application/json"}};
  if (!secret.empty()) {
    request.body = form;
    request.headers.emplace_back("Authorization", "Basic " + EncodeBase64(client + ":" + secret));
    ASSIGN_OR_RETURN(TransferAnswer answer, Transfer(request, never));
    // An outage does not show that the header is the wrong way.
    if (answer.status >= 500 || answer.status == 429 ||
        TextAt(ParseJson(answer.body).value.value_or(nullptr), "error") == "invalid_grant") {
      return answer;
    }
    request.headers.pop_back();
  }
  form += "&client_id=" + client + (secret.empty() ? "" : "&client_secret=" + secret);
  request.body = form;
  return Transfer(request, never);
}

// Without a token it refuses, which shows that it can be reached.
void TryUserInfo(TransferRequest request, Findings& findings) {
  const std::atomic<bool> never(false);
  request.max_answer_bytes = std::size_t{1} << 20;
  const absl::StatusOr<TransferAnswer> answer = Transfer(request, never);
  if (answer.ok() && answer->status < 500) {
    return;
  }
  const std::string cause = answer.ok()
                                ? absl::StrFormat("%s answered %d", request.url, answer->status)
                                : engine::MessageOf(answer.status());
  findings.Warn("login", "UserInfo does not work: " + cause,
                "Let the servers reach it, or logins fail where the ID token lacks a claim.");
}

void TryLoginClient(const TransferRequest& endpoint, const std::string& client,
                    const Portal& portal, Findings& findings) {
  const auto answer = RedeemUnknownCode(endpoint, QueryEscape(client), portal);
  if (!answer.ok()) {
    findings.Fail("login", engine::MessageOf(answer.status()),
                  "Let this machine reach the provider's token endpoint.");
    return;
  }
  const JsonValue body = ParseJson(answer->body).value.value_or(nullptr);
  const std::string error = TextAt(body, "error");
  std::string said = JoinTexts({error, TextAt(body, "error_description")}, " ");
  if (const std::string& secret = portal.oidc_client_secret; !secret.empty()) {
    said = Substitute(said, {{secret, "***"}, {QueryEscape(secret), "***"}});
  }
  said = absl::StrFormat("%d %.300s", answer->status, engine::Trim(said));
  if (error == "invalid_grant") {
    findings.Ok("login", "the identity provider does not refuse the client " + client);
  } else if (answer->status == 401 ||
             policy::IsOneOf(error, "invalid_client, unauthorized_client")) {
    findings.Fail(
        "login", "the identity provider refuses the client " + client + ": " + said,
        "Check identity.clientID, or put its current secret into oidcClientSecretFile and "
        "restart the servers.");
  } else {
    findings.Warn("login", "the client's secret could not be tried: the provider answered " + said,
                  "Log in once, and read the server's log if that fails.");
  }
}

}  // namespace

void CheckLogin(const policy::Policy& policy, const Portal* portal, Findings& findings) {
  const policy::Identity& identity = policy.identity;
  if (identity.issuer.empty()) {
    return;
  }
  if (identity.client_id.empty()) {
    findings.Warn("login", "nobody can log in, because the policy has no identity.clientID",
                  "Register Halo at the provider, and set identity.clientID.");
  } else if (portal != nullptr && (portal->base_url.empty() || portal->session_key.empty())) {
    findings.Fail("login", "nobody can log in without baseURL and sessionKeyFile",
                  "Set both in the file of --portal-config.");
  }
  if (policy::LetsEverybodyLogIn(identity)) {
    findings.Fail("login", "nobody can log in, because " + identity.issuer + " serves everybody",
                  "Set identity.allowedDomains or identity.requiredClaims.");
  }
  const FetchOptions access =
      AccessToIssuer(identity.issuer, identity.ca_file, portal == nullptr ? Portal() : *portal);
  const std::optional<Discovery> provider = TryIssuer(
      {"login", "the identity provider", "identity", "issuer", access, EdDsa::kRefused}, findings);
  if (!provider || identity.client_id.empty()) {
    return;
  }
  JudgeProviderScopes(policy, provider->scopes, findings);
  const Discovery& endpoints = *provider;
  if (!endpoints.userinfo_endpoint.empty()) {
    TryUserInfo({.url = endpoints.userinfo_endpoint, .ca_file = access.ca_file}, findings);
  }
  if (endpoints.authorization_endpoint.empty() || endpoints.token_endpoint.empty()) {
    findings.Fail("login", "the identity provider has no https endpoints for a login",
                  "Make its discovery name an authorization_endpoint and a token_endpoint.");
  } else if (portal == nullptr) {
    findings.all.push_back(
        {Grade::kSkip, "login", "the client's secret is not checked; it needs --portal-config"});
  } else if (!portal->base_url.empty()) {
    TryLoginClient({.url = endpoints.token_endpoint, .ca_file = access.ca_file}, identity.client_id,
                   *portal, findings);
  }
}

void CheckWorkloadIssuers(const policy::Policy& policy, const Portal& portal, Findings& findings) {
  policy::NameSet urls = {policy.identity.issuer};
  for (const policy::WorkloadIssuer& issuer : policy.workloads.issuers) {
    urls.insert(issuer.url);
    TryIssuer({"workloads", "issuer " + issuer.name, "its entry of workloads.issuers", "url",
               AccessToIssuer(issuer.url, issuer.ca_file, portal), EdDsa::kAccepted},
              findings);
  }
  for (const auto& [url, file] : portal.issuer_token_files) {
    if (!urls.contains(url)) {
      findings.Warn("workloads", "issuerTokenFiles names " + url + ", but the policy does not",
                    "Spell the URL exactly as the policy does, or remove the entry.");
    }
  }
}

}  // namespace api::cli::doctor
