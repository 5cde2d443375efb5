// The ids under which service tokens act. Nobody else may have one. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>

#include "api/identity/user_id.h"

namespace api {

inline constexpr char kServiceAccountPrefix[] = "service-account:";

inline constexpr char kServiceAccountReserved[] =
    "ids of the form service-account:NAME:ID are reserved for service tokens";

// Whether `id` is `service-account:NAME:ID` with an ID of 16 hexadecimal digits, in any case.
// Issuers give their own clients ids such as `service-account:sentinel`.
inline bool IsServiceAccount(std::string_view id) {
  constexpr std::size_t kIdDigits = 16;
  const std::string user = CanonicalUser(id);
  if (!user.starts_with(kServiceAccountPrefix)) {
    return false;
  }
  const std::size_t colon = user.find_last_not_of("0123456789abcdef");
  return colon > user.find(':') && user[colon] == ':' && user.size() == colon + 1 + kIdDigits;
}

}  // namespace api
