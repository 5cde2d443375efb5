// Finds the issues of a policy that has loaded. Thread-safe; never blocks.

#pragma once

#include "api/policy/directory.h"
#include "api/policy/findings.h"

namespace api::policy {

void Validate(const Policy& policy, const Contents& contents, Findings& findings);

// Whether anybody can get an account at the issuer, and the policy keeps nobody out.
bool LetsEverybodyLogIn(const Identity& identity);

// Returns the names of the profiles that rings and variants give to users.
NameSet ShippedProfiles(const Policy& policy);

// Parts of Validate. The first checks what the field table states; the others relate fields.
void CheckFields(const Policy& policy, Findings& findings);
void CheckAgents(const Policy& policy, Findings& findings);
void CheckDelegation(const Document& root, Findings& findings);
void CheckUnits(const Policy& policy, Findings& findings);
void CheckOverlays(const Policy& policy, Findings& findings);

}  // namespace api::policy
