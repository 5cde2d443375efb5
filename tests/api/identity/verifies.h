// Whether a token's signature is accepted, from the texts that an issuer sends.

#pragma once

#include <string>

#include "api/identity/token.h"

namespace api {

// `jwks` is one key as JSON, or several with commas between them.
inline bool Verifies(const std::string& token, const std::string& jwks) {
  const auto keys = KeySet::Parse(R"({"keys":[)" + jwks + "]}");
  const auto parsed = Token::Parse(token);
  return keys.ok() && parsed.ok() && parsed->CheckSignature(*keys) == SignatureVerdict::kGood;
}

}  // namespace api
