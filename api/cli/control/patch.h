// Shows planned changes as a patch. Thread-safe; blocks while git runs.

#pragma once

#include <string>
#include <vector>

#include "api/policy/proposals/policy_edit.h"

namespace api::cli {

// The paths in the patch are relative to the policy directory, which need not be in a repository.
absl::StatusOr<std::string> UnifiedDiff(const std::vector<proposals::FileChange>& changes);

}  // namespace api::cli
