// Simple mode: a few keys in halos.yaml generate a gateway, a profile and rings.
// Thread-safe; never blocks.

#pragma once

#include <vector>

#include <absl/status/status.h>

#include "api/policy/document.h"

namespace api::policy {

// Puts the documents that `root` generates, if any, before `documents`. A document of the same kind
// and name is merged over the generated one. Fails with kInvalidArgument, naming the line.
absl::Status ExpandSimpleMode(const Document& root, std::vector<Document>& documents);

}  // namespace api::policy
