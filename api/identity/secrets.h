// Makes, reads and hashes bearer tokens. Thread-safe.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "api/http/request.h"

namespace api {

std::string RandomBytes(std::size_t count);
// Returns that many random bytes in base64url.
std::string RandomToken(std::size_t bytes = 32);

// Returns SHA-256 in hexadecimal. Only hashes are kept and compared, so neither the store nor the
// time of a comparison gives a token away.
std::string TokenHash(std::string_view token);
// Returns the hash of the request's bearer token, or of the empty text if it has none.
std::string BearerHash(const Request& request);

// Whether a token is short, has few different characters, or has a run such as `12345678`. A valid
// token passes from a blocked address, so only its strength protects it.
inline constexpr std::size_t kShortestSafeToken = 16;
bool IsGuessable(std::string_view token);

}  // namespace api
