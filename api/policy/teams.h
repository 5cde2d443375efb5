// Reads and checks the roles of groups, and `identity.teams` (docs/fleet/teams.md). Thread-safe;
// never blocks.

#pragma once

#include "api/policy/findings.h"

namespace api::policy {

inline constexpr char kTeamsPath[] = "identity.teams";

// Returns the entries that have no fault.
std::vector<Team> ReadTeams(const Document& root);
// Adds an error for each of the others.
void CheckTeams(const Document& root, Findings& findings);

// Returns the holders of each role, as in Identity::roles.
HoldersByRole ReadRoles(const Document& root);

// Takes each role and each team's grant from those who do not have it in `newer_root`, and
// returns how many it took. A mistake elsewhere in a policy must not keep a withdrawn right alive.
std::size_t DropWithdrawnGrants(Identity& identity, const Document& newer_root);

}  // namespace api::policy
