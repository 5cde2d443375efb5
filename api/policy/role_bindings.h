// Reads and checks `identity.roleBindings`, which gives roles to groups and to single users.
// Thread-safe; never blocks.

#pragma once

#include "api/policy/findings.h"

namespace api::policy {

inline constexpr char kRoleBindingsPath[] = "identity.roleBindings";

// Returns the `groups` of all entries for `role` that have no fault. A scope is a fault.
NameSet GroupsBoundTo(const Document& root, std::string_view role);
// Returns their `users`, in the form of CanonicalUser.
NameSet UsersBoundTo(const Document& root, std::string_view role);

// Adds an error for each entry that has a fault.
void CheckRoleBindings(const Document& root, Findings& findings);

}  // namespace api::policy
