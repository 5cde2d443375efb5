// The subjects of revocations: people, agents and workloads. All are compared in the form that
// CanonicalUser gives, in which gateways look them up. A store may also hold a workload's as it was
// spelled, so one subject may have several records; the latest of them counts.
//
// Thread-safe; never blocks.

#pragma once

#include <map>
#include <string>

#include "projections/people/credentials.h"

namespace api {

// Returns the key of a revocation with its subject in the canonical form. A jti keeps its case.
std::string CanonicalRevocationKey(std::string_view key);

// Returns null unless the subject has a live revocation. The subject need not be canonical.
const schemas::CredentialRevocation* FindRevokedSubject(const projections::Credentials& credentials,
                                                        std::string_view subject,
                                                        engine::Timestamp now);

// Returns all live revocations by their canonical keys.
std::map<std::string, const schemas::CredentialRevocation*> LiveRevocations(
    const projections::Credentials& credentials, engine::Timestamp now);

}  // namespace api
