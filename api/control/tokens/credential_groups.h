// Chooses the groups of a person's credential. Thread-safe; never blocks.
//
// A credential has all groups of the login, so that a budget or a unit that names one later counts.
// If they do not fit, it is narrowed: it has those that the policy names, it is short-lived, and
// its jti ends in a mark of what the policy named. Gateways refuse any further claim.

#pragma once

#include <cstdint>
#include <string>

#include "api/control/tokens/credential.h"
#include "api/policy/policy.h"

namespace api {

inline constexpr std::int64_t kNarrowedCredentialSeconds = 300;

// Returns those of `groups` that any part of the policy names.
policy::Names NamedGroups(const policy::Policy& policy, policy::Names groups);

// Puts the named groups first. Returns the mark for the jti, or an empty text if the credential
// keeps all its groups.
std::string NarrowGroups(const policy::Policy& policy, Credential& credential);

// Says why a route of Halo would refuse the credential for its size. The text is empty if none
// would.
std::string WhyTooLarge(const CredentialKey& key, const Credential& credential);

// Whether the chain began with a narrowed credential, and the policy names other groups since.
bool MayLackNamedGroups(const policy::Policy& policy, const Credential& credential);

}  // namespace api
