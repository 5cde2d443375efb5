#include "api/control/tokens/credential.h"

#include <absl/strings/str_format.h>
#include <boost/json/serialize.hpp>

#include "api/identity/base64.h"
#include "api/identity/secrets.h"
#include "api/identity/token.h"
#include "api/policy/document.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr char kWorkloadType[] = "halo-workload+jwt";
constexpr char kAgentType[] = "halo-agent+jwt";

const char* CredentialType(const Credential& credential) {
  return credential.actors.empty() ? kWorkloadType : kAgentType;
}

// Gateways refuse an agent's credential that has any other claim.
JsonObject ClaimsOfCredential(const Credential& credential) {
  JsonObject act;
  for (const AgentActor& actor : credential.actors) {
    act = WithoutEmptyMembers({{"sub", "agent:" + actor.name},
                               {"harness", actor.harness},
                               {"session", actor.session},
                               {"act", act}});
  }
  JsonObject claims{{"iss", "halos"},
                    {"sub", credential.subject},
                    {"aud", kGatewayAudience},
                    {"groups", JsonTexts(credential.groups)},
                    {"kind", act.empty() ? "workload" : "agent"}};
  if (act.empty()) {
    claims["rule"] = credential.rule;
  } else {
    claims["root_kind"] = credential.has_workload_root ? "workload" : "";
    claims["act"] = act;
    claims["models"] = JsonTexts(credential.models);
    claims["auth_time"] = credential.auth_time;
  }
  if (const auto& ancestors = credential.ancestors; !ancestors.empty()) {
    claims["parent_jti"] = ancestors.front();
    claims["anc_jti"] = JsonArray(ancestors.begin() + 1, ancestors.end());
  }
  claims["iat"] = credential.issued_at;
  claims["nbf"] = credential.not_before;
  claims["exp"] = credential.expires_at;
  claims["jti"] = credential.jti;
  return WithoutEmptyMembers(claims);
}

Credential CredentialOfClaims(const JsonValue& claims) {
  const auto seconds = [&claims](const char* name) {
    const std::int64_t* number = ValueAt(claims, name).if_int64();
    return number != nullptr && *number > 0 ? *number : 0;
  };
  const bool is_workload = TextAt(claims, "kind") == "workload";
  Credential credential{
      .subject = TextAt(claims, "sub"),
      .groups = NamesAt(claims, "groups"),
      .has_workload_root = is_workload || TextAt(claims, "root_kind") == "workload",
      .auth_time = seconds(is_workload ? "iat" : "auth_time"),
      .rule = TextAt(claims, "rule"),
      .models = NamesAt(claims, "models"),
      .ancestors = NamesAt(claims, "anc_jti"),
      .issued_at = seconds("iat"),
      .not_before = seconds("nbf"),
      .expires_at = seconds("exp"),
      .jti = TextAt(claims, "jti")};
  if (const std::string parent = TextAt(claims, "parent_jti"); !parent.empty()) {
    credential.ancestors.insert(credential.ancestors.begin(), parent);
  }
  for (const JsonValue* act = &ValueAt(claims, "act"); act->is_object();
       act = &ValueAt(*act, "act")) {
    const std::string subject = TextAt(*act, "sub");
    credential.actors.push_back(
        {subject.substr(subject.find(':') + 1), TextAt(*act, "harness"), TextAt(*act, "session")});
  }
  std::ranges::reverse(credential.actors);
  return credential;
}

// Writing the credential again checks the fixed claims, the types, and that no claim is unknown.
bool IsWellFormedCredential(const Credential& credential, const Token& token) {
  return TextIn(token.header(), "typ") == CredentialType(credential) &&
         ClaimsOfCredential(credential) == WithoutEmptyMembers(*token.Claims()) &&
         !credential.subject.empty() && !credential.jti.empty() &&
         credential.subject.starts_with("workload:") == credential.has_workload_root &&
         credential.expires_at - credential.issued_at <= 3600;
}

}  // namespace

JsonObject WithoutEmptyMembers(const JsonObject& object) {
  JsonObject kept;
  for (const auto& member : object) {
    if (!policy::IsEmptyValue(member.value())) {
      kept[member.key()] = member.value();
    }
  }
  return kept;
}

void Credential::Begin(std::int64_t now, std::int64_t seconds) {
  issued_at = now;
  not_before = now;
  expires_at = now + seconds;
  jti = RandomToken(16);
}

bool Credential::IsCurrent(std::int64_t now) const {
  return GUARD("credential.current",
               now < expires_at && std::max(issued_at, not_before) <= now + 60);
}

std::string Credential::Chain() const {
  std::string text;
  for (const AgentActor& actor : actors) {
    absl::StrAppendFormat(&text, "%s%s(%s/%s)", text.empty() ? "" : ">", actor.name, actor.harness,
                          actor.session);
  }
  return text;
}

bool ClaimsToBeCredential(std::string_view text) {
  const std::size_t dot = text.find('.');
  const std::string header =
      dot == std::string_view::npos ? "" : DecodeBase64Url(text.substr(0, dot)).value_or("");
  return header.find(kWorkloadType) != std::string::npos ||
         header.find(kAgentType) != std::string::npos;
}

CredentialKey::CredentialKey(const Ed25519Key& key)
    : key_(key), kid_(TokenHash(key.PublicBytes()).substr(0, 16)) {
  const std::string keys =
      absl::StrFormat(R"({"keys":[{"kty":"OKP","crv":"Ed25519","kid":"%s","x":"%s"}]})", kid_,
                      EncodeBase64Url(key.PublicBytes()));
  public_key_ = KeySet::Parse(keys, EdDsa::kAccepted).value();
}

std::string CredentialKey::HeaderAndClaims(const Credential& credential) const {
  const std::string header =
      absl::StrFormat(R"({"alg":"EdDSA","typ":"%s","kid":"%s"})", CredentialType(credential), kid_);
  return EncodeBase64Url(header) + "." +
         EncodeBase64Url(boost::json::serialize(ClaimsOfCredential(credential)));
}

std::size_t CredentialKey::SignedBytes(const Credential& credential) const {
  constexpr std::size_t kDotAndSignature = 87;
  return HeaderAndClaims(credential).size() + kDotAndSignature;
}

absl::StatusOr<std::string> CredentialKey::Sign(const Credential& credential) const {
  const std::string text = HeaderAndClaims(credential);
  ASSIGN_OR_RETURN(const std::string signature, key_.Sign(text));
  return text + "." + EncodeBase64Url(signature);
}

std::optional<Credential> CredentialKey::Open(std::string_view text) const {
  const absl::StatusOr<Token> token = Token::Parse(text, EdDsa::kAccepted);
  if (!token.ok() || !token->Claims() || TextIn(token->header(), "kid") != kid_ ||
      !GUARD("credential.signature",
             token->CheckSignature(public_key_) == SignatureVerdict::kGood)) {
    return std::nullopt;
  }
  Credential credential = CredentialOfClaims(*token->Claims());
  if (!GUARD("credential.form", IsWellFormedCredential(credential, *token))) {
    return std::nullopt;
  }
  return credential;
}

}  // namespace api
