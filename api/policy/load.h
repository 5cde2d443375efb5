// Loads a policy directory. Thread-safe; blocks on the disk.

#pragma once

#include <memory>
#include <string>

#include <absl/status/statusor.h>

#include "api/policy/policy.h"

namespace api::policy {

// Reads and validates `directory`. A policy that loads may have issues, and one of them may refuse
// it (Policy::Refusal). Fails with kNotFound if the directory or its halos.yaml is missing, and
// otherwise with kInvalidArgument and one line `file:line: cause` for each broken file, at most 20.
absl::StatusOr<std::shared_ptr<const Policy>> Load(const std::string& directory);

// Does the same with files that were read before (directory.h). Never blocks.
struct Contents;
absl::StatusOr<std::shared_ptr<const Policy>> LoadContents(const Contents& contents);

}  // namespace api::policy
