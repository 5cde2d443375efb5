// The requests and responses of a token exchange (RFC 8693). Thread-safe; never blocks.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "api/control/tokens/credential.h"
#include "api/http/response.h"
#include "api/policy/policy.h"

namespace api {

class ExchangeForm {
 public:
  explicit ExchangeForm(const Request& request);

  // Returns an empty text for an absent parameter.
  std::string Get(const char* name) const;
  bool IsDelegation() const { return values_.contains("actor_id") || HasSession(); }
  bool HasSession() const;
  // Whether it asks for a token for an MCP server, which Refusal refuses.
  bool NamesResource() const { return !Get("resource").empty(); }
  // Returns the 400 if the form or a parameter is malformed.
  std::optional<Response> Refusal() const;

 private:
  const char* ParameterFault() const;
  const char* ActorParameterFault() const;

  std::map<std::string, std::string> values_;
  const char* fault_ = nullptr;
};

Response OAuthError(int status, const char* error, std::string_view description);
Response OAuthUnavailable(std::string_view description);
// Answers for a commit that failed.
Response OAuthFailure(const Request& request, const absl::Status& why);
// It never says why, so that it helps nobody who guesses.
Response SubjectTokenRejected();

// Signs the credential, and returns the 200 that carries it.
Response IssuedResponse(const CredentialKey& key, const Credential& credential,
                        const policy::Policy& policy, const std::string& ring);

}  // namespace api
