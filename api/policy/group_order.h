// Orders a user's groups for an answer. Thread-safe; never blocks.

#pragma once

#include "api/policy/policy.h"

namespace api::policy {

// Moves the groups that the policy names to the front, because halod keeps only the first 256.
// Both parts keep their order. `policy` may be null.
Names NamedGroupsFirst(const Policy* policy, Names groups);

// Does the same, and leaves out the other groups beyond 60 KiB of JSON. Gateways and halod discard
// an answer of over 64 KiB. Without a policy any group may matter, so all stay.
Names GroupsForClients(const Policy* policy, Names groups);

}  // namespace api::policy
