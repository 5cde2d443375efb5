// Reads the user and the groups from the claims of a login. Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/policy/policy.h"

namespace api {

// Returns the issuer that the token's `iss` must equal. Google also writes its own without a
// scheme.
std::string IssuerAsInToken(const JsonObject& claims, const std::string& issuer);

// Entra ID and Google serve UserInfo from another host than their logins, and never with groups.
bool UserInfoMayHaveGroups(std::string_view url);
// Whether a claim that the policy needs is missing, so that UserInfo is to be asked.
bool LacksClaims(const JsonObject& claims, const policy::Policy& policy, bool needs_groups);
// Adds what only UserInfo says; the ID token's claims win. It adds nothing and returns false if
// `info` is about another subject.
bool AddUserInfo(JsonObject info, JsonObject& claims);

// Fails with kPermissionDenied, whose message is for the client.
absl::StatusOr<std::string> UserInClaims(const JsonObject& claims,
                                         const policy::Identity& identity);
// Returns each group once, also those that the policy does not name: it may name them later.
std::vector<std::string> GroupsInClaims(const JsonObject& claims, const policy::Policy& policy);
// Whether the token says that the user has groups, and does not list them.
bool WithholdsGroups(const JsonObject& claims, const policy::Policy& policy);

struct UnmetRequirement {
  const char* reason;   // For the audit.
  std::string message;  // For the client.
};
// Checks `allowedDomains`, `requiredClaims`, `requireAcr` and `requireAmr`.
std::optional<UnmetRequirement> FindUnmetRequirement(const JsonObject& claims,
                                                     const std::string& user,
                                                     const policy::Policy& policy);

// Returns the items of `a, b`, trimmed and without empty ones.
std::vector<std::string> CommaSeparated(const std::string& text);
// The same, but a text with `=` keeps its distinguished name and its escaped or quoted commas.
std::vector<std::string> GroupsInLoginText(const std::string& text);

}  // namespace api
