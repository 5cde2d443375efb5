// Completes the command lines of `halo` in bash, zsh and fish. One thread; never blocks.
//
// The scripts know no command. At each press of Tab they run `halo __complete WORD...`, so they
// stay right after an upgrade.

#pragma once

#include <ostream>
#include <span>
#include <string>

#include "api/cli/core/command.h"

namespace api::cli {

inline constexpr char kCompleteWord[] = "__complete";

// Adds `completion`, whose scripts complete the name `program`.
void AddCompletionCommand(Command& halo, const std::string& program);

// Completes the last of `words`, which lack the program's name. The first line of the output is
// `files`, `directories` or `words`. Each further line has a word, a tab and a description.
void PrintCompletions(const Command& root, std::span<const std::string> words, std::ostream& out);

}  // namespace api::cli
