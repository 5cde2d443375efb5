// Builds a Policy from decoded documents. Thread-safe; never blocks.

#pragma once

#include <vector>

#include <absl/status/status.h>

#include "api/policy/policy.h"

namespace api::policy {

// Fills everything in the empty `policy` but its issues. Fails with kInvalidArgument for a second
// Gateway, a duplicate Profile, Toggle or Unit, and profiles that are too large once merged.
absl::Status Assemble(Document root, std::vector<Document> documents, Policy& policy);

}  // namespace api::policy
