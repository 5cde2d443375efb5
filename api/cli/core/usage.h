// Follows a command line through the tree of commands, to explain a mistake in it or to complete
// it. CLI11 does the real parsing. One thread; never blocks.

#pragma once

#include <span>
#include <string>
#include <vector>

#include "api/cli/core/command.h"

namespace api::cli {

// Returns an option's flags, such as `-o` and `--output`.
std::vector<std::string> FlagsOfOption(const Option& option);

// Returns the subcommand that has this name or alias, or null.
const Command* FindSubcommand(const Command& command, std::string_view word);

class TypedLine {
 public:
  // `words` lacks the program's name. `root` must outlive this.
  TypedLine(const Command& root, std::span<const std::string> words);

  // The path leads from the root to the innermost command that the line names.
  const std::vector<const Command*>& path() const { return path_; }
  const Command& command() const { return *path_.back(); }
  // Returns the names of the path, such as `halo toggle eval`.
  std::string Name() const;

  // Explains the first word that has no meaning, with a suggestion. It is empty if there is none.
  const std::string& mistake() const { return mistake_; }
  // The last word is this flag, which still needs its value. It may be null.
  const Option* open_flag() const { return open_flag_; }

  // Returns the positional option that would take the next word, or null.
  const Option* NextPositional() const;
  // Returns the options that are allowed here, the command's own first.
  std::vector<const Option*> Options() const;
  const Option* FindFlag(std::string_view flag) const;

 private:
  void TakeFlag(const std::string& word);
  void TakeWord(const std::string& word);
  void TakeValue(const Option& option, const std::string& value);
  void Object(const std::string& mistake);

  std::vector<const Command*> path_;
  std::string mistake_;
  const Option* open_flag_ = nullptr;
  const Option* open_list_ = nullptr;  // This flag also takes the words that follow its value.
  std::size_t positionals_ = 0;
  bool flags_have_ended_ = false;
};

}  // namespace api::cli
