// Names the sections of a policy that Halo carries and does not enforce. Thread-safe; never blocks.

#pragma once

#include <vector>

#include "api/policy/policy.h"

namespace api::policy {

// Returns a warning for each such section that is not empty. Its `path` is the section's name.
std::vector<Issue> UnenforcedSections(const Policy& policy);

// Returns a warning for each scorecard that does not say which drop it allows.
std::vector<Issue> ScorecardsWithoutLimit(const Policy& policy);

// Returns the gates of a rollout's step that Halo cannot judge, by their paths below `gates`.
Names UnjudgedGates(const JsonValue& step);

}  // namespace api::policy
