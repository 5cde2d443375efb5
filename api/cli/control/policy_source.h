// Chooses between a policy directory and a server, for the commands that can read either
// (docs/reference/cli.md). One thread.

#pragma once

#include <string>

#include "api/cli/core/command.h"

namespace api::cli {

// Says whether the command asks the server. --server and --policy-dir decide first; `needs_files`
// stands for other flags that only work with a directory. Without these, a policy in the current
// directory comes before the server of the environment or the context. A terminal on standard
// error is told the choice. Fails with kNotFound if there is neither.
absl::StatusOr<bool> ReadsServer(const SourceFlags& flags, bool needs_files = false);

// Returns the query that names the user and the groups of the flags.
std::string QueryOfUser(const UserFlags& flags);

}  // namespace api::cli
