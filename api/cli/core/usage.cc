#include "api/cli/core/usage.h"

#include <algorithm>
#include <sstream>

#include "api/common/nearest.h"
#include "api/common/quoting.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

bool OptionIsList(const Option& option) {
  return std::holds_alternative<std::vector<std::string>*>(option.target);
}

// Returns the option's names with or without dashes.
std::vector<std::string> NamesOfOption(const Option& option, bool are_flags) {
  std::vector<std::string> names;
  std::istringstream list(option.names);
  for (std::string name; std::getline(list, name, ',');) {
    if (name.starts_with('-') == are_flags) {
      names.push_back(name);
    }
  }
  return names;
}

}  // namespace

std::vector<std::string> FlagsOfOption(const Option& option) {
  return NamesOfOption(option, /*are_flags=*/true);
}

const Command* FindSubcommand(const Command& command, std::string_view word) {
  const auto found = std::ranges::find_if(command.commands, [word](const Command& inner) {
    return inner.name == word || (!word.empty() && inner.alias == word);
  });
  return found == command.commands.end() ? nullptr : &*found;
}

TypedLine::TypedLine(const Command& root, std::span<const std::string> words) : path_{&root} {
  for (const std::string& word : words) {
    const bool is_flag = word.size() > 1 && word[0] == '-' && !engine::IsDigit(word[1]);
    if (open_flag_ != nullptr) {
      TakeValue(*open_flag_, word);
      open_flag_ = nullptr;
    } else if (is_flag && !flags_have_ended_) {
      TakeFlag(word);
    } else {
      TakeWord(word);
    }
  }
}

std::string TypedLine::Name() const {
  std::string name;
  for (const Command* command : path_) {
    name.append(name.empty() ? "" : " ").append(command->name);
  }
  return name;
}

const Option* TypedLine::NextPositional() const {
  std::size_t earlier = 0;
  for (const Option& option : command().options) {
    if (!NamesOfOption(option, /*are_flags=*/false).empty()) {
      if (earlier == positionals_ || OptionIsList(option)) {
        return &option;
      }
      ++earlier;
    }
  }
  return nullptr;
}

std::vector<const Option*> TypedLine::Options() const {
  std::vector<const Option*> options;
  for (auto command = path_.rbegin(); command != path_.rend(); ++command) {
    for (const Option& option : (*command)->options) {
      options.push_back(&option);
    }
  }
  return options;
}

const Option* TypedLine::FindFlag(std::string_view flag) const {
  for (const Option* option : Options()) {
    if (std::ranges::count(FlagsOfOption(*option), flag) > 0) {
      return option;
    }
  }
  return nullptr;
}

void TypedLine::TakeFlag(const std::string& word) {
  open_list_ = nullptr;
  flags_have_ended_ = word == "--";
  // The value stays out of the message, because it may be a secret.
  const std::string typed = word.substr(0, word.find('='));
  const std::string flag = word.starts_with("--") ? typed : word.substr(0, 2);
  if (flags_have_ended_ || flag == "-h" || flag == "--help" || flag == "--version") {
    return;
  }
  const Option* option = FindFlag(flag);
  if (option == nullptr) {
    std::vector<std::string> known;
    for (const Option* other : Options()) {
      std::ranges::copy(other->rules.hidden ? std::vector<std::string>() : FlagsOfOption(*other),
                        std::back_inserter(known));
    }
    known.insert(known.end(), {"--help", "--version"});
    Object("`" + Name() + "` has no flag `" + typed + "`" + DidYouMean(typed, known));
  } else if (!std::holds_alternative<bool*>(option->target)) {
    open_list_ = OptionIsList(*option) && !option->rules.one_at_a_time ? option : nullptr;
    const std::string value = word.substr(flag.size() + (word[flag.size()] == '=' ? 1 : 0));
    if (value.empty()) {
      open_flag_ = option;
    } else {
      TakeValue(*option, value);
    }
  }
}

void TypedLine::TakeWord(const std::string& word) {
  if (const Command* inner = positionals_ == 0 ? FindSubcommand(command(), word) : nullptr) {
    path_.push_back(inner);
    open_list_ = nullptr;
  } else if (open_list_ != nullptr) {
    TakeValue(*open_list_, word);
  } else if (const Option* positional = NextPositional()) {
    ++positionals_;
    TakeValue(*positional, word);
  } else if (command().commands.empty()) {
    Object("`" + Name() + "` takes no further argument, but got `" + word + "`");
  } else {
    std::vector<std::string> known;
    for (const Command& other : command().commands) {
      known.push_back(other.name);
    }
    Object("`" + Name() + "` has no command `" + word + "`" + DidYouMean(word, known));
  }
}

void TypedLine::TakeValue(const Option& option, const std::string& value) {
  const std::vector<std::string>& choices = option.rules.choices;
  if (!choices.empty() && option.rules.delimiter == '\0' &&
      std::ranges::count(choices, value) == 0) {
    Object(option.names.substr(option.names.rfind(',') + 1) + " must be one of " +
           JoinTexts(choices, ", ") + ", not `" + value + "`" + DidYouMean(value, choices));
  }
}

void TypedLine::Object(const std::string& mistake) {
  if (mistake_.empty()) {
    mistake_ = mistake;
  }
}

}  // namespace api::cli
