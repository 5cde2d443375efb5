// Matches the claims of a CI token with the policy's `workloads`. Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>

#include "api/policy/policy.h"

namespace api {

// Knows `*`, `?`, `[a-z]`, `[^a-z]` and `\` as an escape. Only a literal `/` matches a `/`.
bool MatchesClaimPattern(std::string_view pattern, const std::string& text);

// Returns a string, a number or a boolean as text, and nothing for any other claim.
std::optional<std::string> ScalarClaim(const JsonObject& claims, std::string_view name);

struct WorkloadMatch {
  const JsonValue* rule;  // It points into the policy.
  std::string subject;
};

// Returns the issuer's first rule in force whose patterns hold and whose subject can be filled in.
std::optional<WorkloadMatch> MatchWorkload(const policy::Policy& policy, std::string_view issuer,
                                           const JsonObject& claims);

}  // namespace api
