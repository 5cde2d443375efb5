// The commands that work on a policy directory share these helpers. One thread.

#pragma once

#include <functional>
#include <memory>
#include <string>

#include "api/policy/policy.h"

namespace api::cli {

struct CheckedPolicy {
  std::shared_ptr<const policy::Policy> accepted;  // Null if a server would not use it.
  std::vector<policy::Issue> issues;  // With a warning for each section that is not enforced.
};
// Blocks on the disk. Fails only if the directory cannot be read as a policy at all.
absl::StatusOr<CheckedPolicy> CheckDirectory(const std::string& directory);

// Blocks on the disk. Fails with the policy's issues if a server would refuse it.
absl::StatusOr<std::shared_ptr<const policy::Policy>> LoadAccepted(const std::string& directory);

// Trims the entries of a list option and drops the empty ones.
policy::Names TrimmedEntries(const policy::Names& entries);

// Returns what `write` writes, so that commands can use the views of the routes.
JsonValue WrittenJson(const std::function<void(JsonWriter&)>& write);

// A refused edit is the policy's fault, so its kInvalidArgument must not count as wrong usage.
absl::Status AsPolicyError(const absl::Status& status);

}  // namespace api::cli
