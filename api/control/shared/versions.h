// A write can name in If-Match the version that its sender saw. Thread-safe; never blocks.

#pragma once

#include <algorithm>
#include <string>

#include "api/dispatch/parameters.h"
#include "api/identity/secrets.h"
#include "api/policy/policy.h"

namespace api {

// Says whether the request has If-Match, and that names only other versions.
inline bool NamesOtherVersion(const Request& request, const std::string& version) {
  const auto names_it = [&](std::string_view tag) {
    return tag == "*" || tag == '"' + version + '"';
  };
  return request.Header("If-Match") &&
         std::ranges::none_of(HeaderItems(request, "If-Match"), names_it);
}

// It covers the fields that a proposal can change.
inline std::string VersionOfToggle(const policy::Toggle& toggle) {
  const JsonArray fields{toggle.is_on_by_default, TextAt(toggle.json, "expires"),
                         ListAt(toggle.json, "rules")};
  return TokenHash(CanonicalJson(fields)).substr(0, 16);
}

}  // namespace api
