// Applies edits to a policy directory. Thread-safe; blocks on the disk.

#pragma once

#include "api/policy/proposals/yaml_edit.h"

namespace api::proposals {

struct FileChange {
  std::string path;    // Relative to the policy directory.
  std::string before;  // Both texts are UTF-8 without a byte-order mark. A new file was empty.
  std::string after;
};

// Says whether an edit may add errors with which a server still serves the policy.
enum class NewErrors { kRefuse, kAllow };

// Returns the files that `edits` change, and writes nothing. A document that simple mode generates
// gets a new file. A list that a ring or profile inherits is copied before it is appended to.
// Fails with kAlreadyExists if the policy already says so, kInvalidArgument if an edit is
// impossible or harms the policy, and kFailedPrecondition if the policy did not load before.
absl::StatusOr<std::vector<FileChange>> PlanEdits(const std::string& directory,
                                                  const std::vector<Edit>& edits,
                                                  NewErrors new_errors = NewErrors::kRefuse);

// Replaces each file atomically, in UTF-8. It keeps its mode, and a link to it stays a link.
absl::Status WriteChanges(const std::string& directory, const std::vector<FileChange>& changes);

}  // namespace api::proposals
