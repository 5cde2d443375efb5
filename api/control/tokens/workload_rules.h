// Matches the claims of a CI token with the policy's `workloads`. Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>

#include "api/policy/policy.h"

namespace api {

// Returns the claim that an entry of a rule's `match` names, as text, if it fits the entry's
// pattern. Of a list, it returns the first item that fits. A pattern knows `*`, `?`, `[a-z]`,
// `[^a-z]` and `\` as an escape. Only `**` and `/` match a `/`.
std::optional<std::string> MatchingClaim(const JsonObject& claims, const policy::ClaimMatch& match);

struct WorkloadMatch {
  const policy::WorkloadRule* rule;  // It points into the policy.
  std::string subject;
};

// Returns the issuer's first rule in force whose patterns hold and whose subject can be filled in.
std::optional<WorkloadMatch> MatchWorkload(const policy::Policy& policy, std::string_view issuer,
                                           const JsonObject& claims);

// Says for the issuer's first rules which claim keeps each from matching. It quotes no value.
std::string WhyNoWorkloadMatches(const policy::Policy& policy, std::string_view issuer,
                                 const JsonObject& claims);

}  // namespace api
