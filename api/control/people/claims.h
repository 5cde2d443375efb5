// Reads the user and the groups from the claims of an ID token. Thread-safe; never blocks.

#pragma once

#include <string>
#include <vector>

#include "api/policy/policy.h"

namespace api {

// Fails with kPermissionDenied, whose message is for the client.
absl::StatusOr<std::string> UserInClaims(const JsonObject& claims,
                                         const policy::Identity& identity);
// Returns each group once, also those that the policy does not name: it may name them later.
std::vector<std::string> GroupsInClaims(const JsonObject& claims, const policy::Identity& identity);
// Whether the token says that the user has groups, and does not list them.
bool WithholdsGroups(const JsonObject& claims, const policy::Identity& identity);
// Says which of `requireAcr` and `requireAmr` the login fails. The text is empty if it meets both.
std::string UnmetRequirement(const JsonObject& claims, const policy::Policy& policy);

// Returns the items of `a, b`, trimmed and without empty ones.
std::vector<std::string> CommaSeparated(const std::string& text);

}  // namespace api
