#include "api/control/tokens/oauth.h"

#include <boost/json/serialize.hpp>

#include "api/common/quoting.h"
#include "api/dispatch/store_response.h"
#include "engine/base/reason.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr char kExchangeGrant[] = "urn:ietf:params:oauth:grant-type:token-exchange";
constexpr char kJwtTokenType[] = "urn:ietf:params:oauth:token-type:jwt";
constexpr char kIdTokenType[] = "urn:ietf:params:oauth:token-type:id_token";
constexpr char kAccessTokenType[] = "urn:ietf:params:oauth:token-type:access_token";

bool IsActorLabel(const std::string& label, std::size_t max_bytes) {
  return label.empty() || (label.size() <= max_bytes && IsWordWith(label, "._:-"));
}

}  // namespace

ExchangeForm::ExchangeForm(const Request& request) {
  const std::string_view type = request.Header("Content-Type").value_or("");
  if (!EqualsIgnoreCase(engine::Trim(type.substr(0, type.find(';'))),
                        "application/x-www-form-urlencoded") ||
      request.body().size() > 16384) {
    fault_ = "the body must be application/x-www-form-urlencoded and at most 16 KiB";
    return;
  }
  // A form has the syntax of a query.
  RequestParts parts;
  parts.target = "/?" + std::string(request.body());
  const Request form(std::move(parts));
  if (!form.well_formed()) {
    fault_ = "the form has a bad percent escape, a NUL or invalid UTF-8";
  }
  for (const auto& [name, value] : form.query_parameters()) {
    // A token that was read from a file often ends with a line break.
    if (!values_.emplace(name, name == "subject_token" ? engine::Trim(value, " \t\r\n") : value)
             .second) {
      fault_ = "the form repeats a parameter";
    }
  }
}

std::string ExchangeForm::Get(const char* name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? "" : found->second;
}

bool ExchangeForm::HasSession() const {
  return Get("subject_token_type") == "urn:halos:params:oauth:token-type:session";
}

const char* ExchangeForm::ActorParameterFault() const {
  if (Get("actor_id").empty() || !IsActorLabel(Get("actor_id"), 256)) {
    return "actor_id must be the name of an agent";
  }
  if (!IsActorLabel(Get("actor_harness"), 64)) {
    return "actor_harness may have up to 64 characters of A-Za-z0-9._:-";
  }
  if (!IsActorLabel(Get("actor_session"), 256)) {
    return "actor_session may have up to 256 characters of A-Za-z0-9._:-";
  }
  const std::string seconds = Get("expires_in");
  const bool is_positive =
      std::ranges::all_of(seconds, engine::IsDigit) && !engine::Trim(seconds, "0").empty();
  return seconds.empty() || is_positive ? nullptr : "expires_in must be a whole number above 0";
}

const char* ExchangeForm::ParameterFault() const {
  if (Get("subject_token").empty()) {
    return "subject_token is required";
  }
  if (const std::string type = Get("subject_token_type");
      type != kJwtTokenType && type != (IsDelegation() ? kAccessTokenType : kIdTokenType) &&
      !HasSession()) {
    return IsDelegation() ? "subject_token_type must be the URN of jwt, access_token or session"
                          : "subject_token_type must be the URN of jwt or id_token";
  }
  if (const std::string type = Get("requested_token_type");
      !type.empty() && type != kJwtTokenType && type != kAccessTokenType) {
    return "requested_token_type must be the URN of jwt or access_token";
  }
  if (!Get("actor_token").empty()) {
    return "actor_token is not supported; name the agent with actor_id";
  }
  return IsDelegation() ? ActorParameterFault() : nullptr;
}

std::optional<Response> ExchangeForm::Refusal() const {
  if (fault_ == nullptr && Get("grant_type") != kExchangeGrant) {
    return OAuthError(400, "unsupported_grant_type",
                      std::string("grant_type must be ") + kExchangeGrant);
  }
  if (fault_ == nullptr && NamesResource()) {
    return OAuthError(400, "invalid_target",
                      "Halo issues no tokens for MCP servers or any other resource; give the "
                      "server another auth.mode than halos");
  }
  if (const char* fault = fault_ != nullptr ? fault_ : ParameterFault()) {
    return OAuthError(400, "invalid_request", fault);
  }
  if (!Get("audience").empty() && Get("audience") != kGatewayAudience) {
    return OAuthError(400, "invalid_target", "audience must be halos-gateway");
  }
  return std::nullopt;
}

Response OAuthError(int status, const char* error, std::string_view description) {
  return JsonResponse(
      status, CanonicalJson(JsonObject{{"error", error}, {"error_description", description}}));
}

Response OAuthUnavailable(std::string_view description) {
  return OAuthError(503, "temporarily_unavailable", description).With("Retry-After", "1");
}

Response OAuthFailure(const Request& request, const absl::Status& why) {
  return StoreFailure(request, why).status == 503
             ? OAuthUnavailable("state store unavailable")
             : OAuthError(500, "server_error", Sentence(engine::Reason::kAuditUnavailable));
}

Response SubjectTokenRejected() {
  return OAuthError(400, "invalid_grant", "subject_token rejected");
}

Response IssuedResponse(const CredentialKey& key, const Credential& credential,
                        const policy::Policy& policy, const std::string& ring) {
  const absl::StatusOr<std::string> token = key.Sign(credential);
  if (!token.ok()) {
    return OAuthError(500, "server_error", "the credential could not be signed");
  }
  JsonArray actors;
  for (const AgentActor& actor : credential.actors) {
    actors.emplace_back(actor.name);
  }
  const JsonObject json{{"access_token", *token},
                        {"issued_token_type", kJwtTokenType},
                        {"token_type", "Bearer"},
                        {"expires_in", credential.expires_at - credential.issued_at},
                        {"subject", credential.subject},
                        {"groups", JsonTexts(credential.groups)},
                        {"rule", credential.rule},
                        {"ring", ring},
                        {"gateway_url", policy.gateway_url},
                        {"actors", actors},
                        {"models", JsonTexts(credential.models)}};
  return JsonResponse(200, boost::json::serialize(WithoutEmptyMembers(json)));
}

}  // namespace api
