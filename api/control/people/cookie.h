// Signed cookies: `base64url(JSON).base64url(HMAC-SHA256)` (docs/control-plane/people.md).
//
// Thread-safe; never blocks.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/http/request.h"

namespace api {

inline constexpr char kSessionCookie[] = "halo_session";

// The comments give the members of the JSON.
struct Cookie {
  std::string user = {};                        // s
  std::vector<std::string> groups = {};         // g
  std::string state = {};                       // st
  std::string nonce = {};                       // n
  std::string verifier = {};                    // v
  std::string groups_key = {};                  // i: the store has the groups under this key.
  std::int64_t issued_nanos = 0;                // t
  std::int64_t last_seen_seconds = 0;           // l: without it, a session is never idle.
  std::int64_t expires_seconds = 0;             // e: the last second in which it is valid.
  std::optional<std::int64_t> generation = {};  // r
  std::string operator_mark = {};  // o: stands for the operator's token that made the session.
};

// Returns HMAC-SHA256 in base64url.
std::string CookieMac(std::string_view key, std::string_view text);
std::string SealCookie(const Cookie& cookie, std::string_view key);
// Returns nothing unless `key`, which is not empty, signed the value and it has not expired. It
// also refuses the cookie of Halos' break-glass login, which has the member `b`.
std::optional<Cookie> OpenCookie(std::string_view value, std::string_view key,
                                 engine::Timestamp now);

// Returns the value of the first cookie of that name; empty if there is none.
std::string_view CookieIn(const Request& request, std::string_view name);

}  // namespace api
