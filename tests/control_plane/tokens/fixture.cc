#include "tests/control_plane/tokens/fixture.h"

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/identity/base64.h"
#include "api/identity/ed25519.h"
#include "api/identity/secrets.h"
#include "engine/audit/audit_cover.h"

namespace plane {
namespace {

constexpr char kTokenPolicy[] = R"(workloads:
  audience: halo
  issuers:
    - {name: ci, url: "%1$s", tenantClaim: repository}
    - {name: other, url: "%2$s", tenantClaim: tenant, audience: special}
  rules:
    - name: main
      issuer: ci
      match: {repository: acme/*, ref: main}
      subject: "workload:ci:{repository}"
      groups: [ci]
    - name: rest
      issuer: ci
      match: {repository: acme/app}
      subject: "workload:{ref}"
      maxTTLSeconds: 3600
    - {name: cloud, issuer: other, match: {tenant: "12345678901"}, subject: "workload:cloud"}
agents:
  actors:
    - {name: planner}
    - {name: reviewer}
    - {name: tester, models: [default]}
    - {name: deployer, harnesses: [codex], groups: [platform]}
  remote:
    - {name: search, cardURL: "https://search.example.com/card", digest: "%3$s"}
    - {name: pay, cardURL: "https://pay.example.com", digest: "%3$s", skills: [quote], rings: [ga]}
    - {name: books, cardURL: "https://pay.example.com/b", digest: "%3$s", rings: [team]}
selfService:)";

}  // namespace

std::int64_t UnixSeconds() {
  return engine::SystemClock().Now().micros / 1'000'000;
}

std::string OAuthOutcome(const Answer& answer) {
  return answer.Said() + (answer.status == 200 ? "" : ": " + answer.At("/error_description"));
}

std::string CredentialIn(const Answer& answer) {
  if (answer.status != 200) {
    throw std::runtime_error("the exchange failed: " + OAuthOutcome(answer));
  }
  return answer.At("/access_token");
}

Answer VerifiedClaims(const std::string& credential) {
  const auto key = Must(api::Ed25519Key::FromPublicPem(
      Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("workload"))).PublicPem()));
  const std::string text = credential.substr(0, credential.rfind('.'));
  EXPECT_TRUE(key.Verifies(text, api::DecodeBase64Url(credential.substr(text.size() + 1)).value()));
  Answer claims;
  claims.json =
      api::ParseJson(api::DecodeBase64Url(text.substr(text.find('.') + 1)).value()).value.value();
  return claims;
}

std::string PatchedJson(api::JsonValue object, const std::string& changes) {
  const api::JsonValue parsed = api::ParseJson(changes).value.value();
  for (const auto& change : parsed.as_object()) {
    object.as_object()[change.key()] = change.value();
    if (change.value().is_null()) {
      object.as_object().erase(change.key());
    }
  }
  return api::CanonicalJson(object);
}

std::string Resigned(const std::string& credential, const std::string& changes,
                     const std::string& key_name) {
  const std::string text =
      credential.substr(0, credential.find('.') + 1) +
      api::EncodeBase64Url(PatchedJson(VerifiedClaims(credential).json, changes));
  const auto key = Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem(key_name)));
  return text + "." + api::EncodeBase64Url(Must(key.Sign(text)));
}

std::string ExchangeBody(const std::string& token, const std::string& more) {
  const bool is_session = std::ranges::count(token, '.') == 1 && !more.empty();
  return absl::StrFormat(
      "grant_type=urn:ietf:params:oauth:grant-type:token-exchange&subject_token=%s"
      "&subject_token_type=urn:%s:params:oauth:token-type:%s%s",
      api::QueryEscape(token), is_session ? "halos" : "ietf", is_session ? "session" : "jwt", more);
}

Answer PostExchange(const Replica& replica, const std::string& form, HttpHeaders headers,
                    const std::string& path) {
  headers.emplace_back("Content-Type", "application/x-www-form-urlencoded; charset=UTF-8");
  return replica.Post(path, form, headers);
}

Answer ExchangeOn(const Replica& replica, const std::string& token, const HttpHeaders& headers) {
  return PostExchange(replica, ExchangeBody(token), headers);
}

Answer DelegateOn(const Replica& replica, const std::string& parent, const std::string& actor,
                  const HttpHeaders& headers) {
  return PostExchange(replica, ExchangeBody(parent, "&actor_id=" + actor), headers);
}

Answer EgressOn(const Replica& replica, const std::string& credential, const std::string& body) {
  return replica.Post("/api/v1/agents/egress", body, Bearer(credential));
}

void TokenPlane::SetUp() {
  Plane::SetUp();
  flags["workload-key-file"] = Write("workload.pem", PrivateKeyPem("workload"));
  Replace("policy/halos.yaml", "selfService:",
          absl::StrFormat(kTokenPolicy, issuer.issuer(), other_issuer.issuer(),
                          "sha256:" + std::string(64, 'a')));
}

std::string TokenPlane::CiClaims(const std::string& changes) const {
  return PatchedJson(api::JsonObject{{"iss", issuer.issuer()},
                                     {"aud", "halo"},
                                     {"sub", "job-7"},
                                     {"iat", UnixSeconds()},
                                     {"exp", UnixSeconds() + 900},
                                     {"jti", api::RandomToken()},
                                     {"repository", "acme/app"},
                                     {"ref", "main"}},
                     changes);
}

std::string TokenPlane::CiToken(const std::string& changes) const {
  return ci_key.Token(CiClaims(changes));
}

std::string TokenPlane::Workload() {
  return CredentialIn(ExchangeOn(a(), CiToken()));
}

std::string TokenPlane::Agent(const std::string& parent, const std::string& actor) {
  return CredentialIn(DelegateOn(a(), parent, actor));
}

Answer TokenPlane::Revoke(const std::string& kind, const std::string& target,
                          const std::string& why) {
  return a().Post(kRevocationsPath,
                  api::CanonicalJson(api::JsonObject{{kind, target}, {"reason", why}}));
}

int TokenPlane::AuditCount(const std::string& action) {
  return a().Get("/api/v1/audit?action=" + action).Count("/entries");
}

std::string TokenPlane::LastAudit(const std::string& action) {
  const Answer audit = a().Get("/api/v1/audit?limit=1&action=" + action);
  std::string text = audit.At("/entries/0/actor") + " " + audit.At("/entries/0/target");
  for (const auto& detail : audit.json.at_pointer("/entries/0/details").as_object()) {
    const std::string name(detail.key());
    if (name != engine::kCoverRecordsDetail && name != engine::kCoverHashDetail) {
      absl::StrAppendFormat(&text, " %s=%s", name, api::ViewOf(detail.value()));
    }
  }
  return text;
}

}  // namespace plane
