// Reads `Bearer TOKEN` (RFC 6750), for every kind of credential. Thread-safe; never blocks.

#pragma once

#include <string_view>

namespace api {

// Returns the token in a header's value. The scheme may have any case, and any number of blanks
// may surround the token. Empty for another scheme, or if no token follows.
std::string_view BearerToken(std::string_view value);

}  // namespace api
