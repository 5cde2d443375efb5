// Gives faulty values their closed meaning, so that no mistake in a served policy opens anything.
// Thread-safe; never blocks.

#pragma once

#include <vector>

#include <absl/status/status.h>

#include "api/policy/findings.h"

namespace api::policy {

// Rewrites the documents and adds an issue that says what each fault leads to. Gateways read the
// snapshot by their own rules, so the documents themselves must say what holds.
absl::Status CloseFaults(std::vector<Document>& documents, Findings& findings);

}  // namespace api::policy
