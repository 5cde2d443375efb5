// The ids under which service tokens act. Nobody else may have one. Thread-safe; never blocks.

#pragma once

#include <string_view>

#include "api/identity/user_id.h"

namespace api {

inline constexpr char kServiceAccountPrefix[] = "service-account:";

inline bool IsServiceAccount(std::string_view id) {
  return CanonicalUser(id).starts_with(kServiceAccountPrefix);
}

}  // namespace api
