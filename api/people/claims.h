// Reads the user and the groups from the claims of an ID token. Thread-safe; never blocks.

#pragma once

#include <string>
#include <vector>

#include "api/policy/policy.h"

namespace api {

// Fails with kPermissionDenied, whose message is for the client.
absl::StatusOr<std::string> UserInClaims(const JsonObject& claims,
                                         const policy::Identity& identity);
// Returns only groups that the policy names, because directories have thousands.
std::vector<std::string> GroupsInClaims(const JsonObject& claims, const policy::Policy& policy);

// Returns the items of `a, b`, trimmed and without empty ones.
std::vector<std::string> CommaSeparated(const std::string& text);

}  // namespace api
