// The rules by which CI jobs and cloud workloads get credentials. Thread-safe; never blocks.

#pragma once

#include "api/policy/findings.h"

namespace api::policy {

// Checks that issuers are distinct and that every rule is pinned to one tenant of its issuer.
void CheckWorkloads(const Policy& policy, Findings& findings);

// Returns those of `good.workloads.rules` that `newer_root` has unchanged, with the same issuer and
// audience. A mistake elsewhere in a policy must not keep a withdrawn rule alive.
std::vector<WorkloadRule> UnchangedWorkloadRules(const Policy& good, const Document& newer_root);

}  // namespace api::policy
