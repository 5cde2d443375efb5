// Protects changes against cross-site request forgery. Thread-safe; never blocks.

#pragma once

#include "api/access/admission.h"
#include "api/identity/bearer.h"
#include "engine/base/guard.h"

namespace api {

// Whether a page of another origin may have sent this change on the browser's own authority.
//
// A browser never adds a bearer token by itself, and a page needs a CORS preflight to add one. A
// token does not count beside a cookie, because a login proxy may have made it from that cookie.
// `has_verified_token` covers the issuers whose tokens come in another header.
inline bool MayBeForged(const Request& request, bool has_verified_token = false) {
  if (!IsMutation(request) || !IsCrossOrigin(request)) {
    return false;
  }
  const auto authorization = request.Header("Authorization");
  // A browser sends other schemes by itself, such as Basic and Negotiate.
  const bool has_token = authorization ? !BearerToken(*authorization).empty() : has_verified_token;
  return !has_token || GUARD_AGAINST("csrf.cookie", request.Header("Cookie").has_value());
}

}  // namespace api
