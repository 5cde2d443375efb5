// Declares `halo adapter run` (docs/fleet/adapters.md). One thread.

#pragma once

#include "api/cli/core/command.h"

namespace api::cli::adapter {

void AddCommands(Command& halo);

// If `chosen` runs a user's command, gives it the words after `--` exactly as they were typed.
// CLI11 reads a word in brackets, such as `[ -f x ]`, as a list.
void RestoreCommandWords(const Command& chosen, const std::vector<std::string>& words);

}  // namespace api::cli::adapter
