#include "api/cli/core/completion.h"

#include <algorithm>
#include <map>

#include "api/cli/core/usage.h"
#include "api/common/quoting.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

// Bash splits `--output=json` and URLs into several words, which the loop joins again.
constexpr char kBashCompletion[] = R"sh(# shellcheck shell=bash
_@NAME@() {
  local words=() lines=() word is_joined=
  for word in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
    if [[ -n $is_joined || $word =~ ^[=:@]+$ ]]; then
      words[${#words[@]} - 1]+=$word
    else
      words+=("$word")
    fi
    [[ $word =~ ^[=:@]+$ ]] && is_joined=yes || is_joined=
  done
  mapfile -t lines < <("${words[0]/#\~/$HOME}" __complete "${words[@]:1}" 2>/dev/null)
  COMPREPLY=()
  case ${lines[0]-} in
    files) compopt -o default ;;
    directories) compopt -o dirnames ;;
    *) for word in "${lines[@]:1}"; do COMPREPLY+=("${word%%$'\t'*}"); done ;;
  esac
}
complete -F _@NAME@ @NAME@
)sh";

// The script works both as a file of `fpath` and with `source`.
constexpr char kZshCompletion[] = R"sh(#compdef @NAME@
_@NAME@() {
  local program=${(Q)words[1]} tab=$'\t'
  local -a lines
  lines=("${(@f)$(${program/#\~/$HOME} __complete "${(@Q)words[2,CURRENT-1]}" "$PREFIX" \
    2>/dev/null)}")
  compset -P 1 '--*='
  case $lines[1] in
    files) _files ;;
    directories) _files -/ ;;
    *)
      shift lines
      lines=(${${lines//:/\\:}/$tab/:})
      _describe @NAME@ lines
      ;;
  esac
}
if [[ $funcstack[1] == _@NAME@ ]]; then
  _@NAME@ "$@"
else
  compdef _@NAME@ @NAME@
fi
)sh";

constexpr char kFishCompletion[] = R"sh(function __@NAME@_complete
    set -l words (commandline -opc)
    set -l program (string replace -r '^~' $HOME -- $words[1])
    set -e words[1]
    set -l current (commandline -ct)
    set -l flag (string match -r -- '^--[^=]*=' "$current")
    set -l value (string replace -r -- '^--[^=]*=' '' "$current")
    type -q $program; or return
    set -l lines ($program __complete $words "$current" 2>/dev/null)
    switch "$lines[1]"
        case files
            set lines (__fish_complete_path "$value")
        case directories
            set lines (__fish_complete_directories "$value")
        case words
            set -e lines[1]
    end
    for line in $lines
        printf '%s%s\n' "$flag" $line
    end
end
complete -c @NAME@ -f -a '(__@NAME@_complete)'
)sh";

struct CompletionFlags {
  std::string program;
  std::string shell;
};

absl::Status PrintCompletionScript(const CompletionFlags& flags, Format format, std::ostream& out) {
  if (format != Format::kText) {
    return absl::InvalidArgumentError("a script for a shell has no other format than text");
  }
  const char* script = flags.shell == "bash"  ? kBashCompletion
                       : flags.shell == "zsh" ? kZshCompletion
                                              : kFishCompletion;
  out << Substitute(script, {{"@NAME@", flags.program}}) << std::flush;
  return out.good() ? absl::OkStatus() : absl::DataLossError("the script could not be written");
}

struct CompletionOffers {
  const char* kind = "words";
  std::map<std::string, std::string> words;  // Each has its description.

  // The names of an option say whether it takes a path.
  void AddValues(const Option& option) {
    const std::string names =
        engine::LowerCase("-" + option.names + ",-" + option.rules.value_name.value_or("") + ",");
    const auto has = [&names](const char* end) { return names.find(end) != std::string::npos; };
    if (has("-dir,")) {
      kind = "directories";
    } else if (std::ranges::any_of(
                   std::initializer_list<const char*>{"-file,", "-filename,", "-config,", "-proof,",
                                                      "-compare,", "-heads-from,"},
                   has)) {
      kind = "files";
    }
    for (const std::string& choice : option.rules.choices) {
      words.emplace(choice, "");
    }
  }

  void AddCommands(const Command& command) {
    for (const Command& inner : command.commands) {
      words.emplace(inner.name, inner.what);
    }
  }

  void AddFlags(const TypedLine& line) {
    words.emplace("--help", "show the help");
    for (const Option* option : line.Options()) {
      for (const std::string& flag : FlagsOfOption(*option)) {
        if (!option->rules.hidden && flag.starts_with("--")) {
          words.emplace(flag, option->help);
        }
      }
    }
  }
};

}  // namespace

void AddCompletionCommand(Command& halo, const std::string& program) {
  Command& command = halo.AddCommand("completion", "print a script that completes commands",
                                     "halo completion bash > halo.bash && . ./halo.bash");
  auto& flags = command.Bind(PrintCompletionScript);
  flags.program = program;
  command.Add("SHELL", &flags.shell, "your shell",
              {.required = true, .choices = {"bash", "zsh", "fish"}});
}

void PrintCompletions(const Command& root, std::span<const std::string> words, std::ostream& out) {
  std::string start = words.empty() ? "" : words.back();
  const bool asks_for_help = words.size() > 1 && words.front() == "help";
  words = words.subspan(asks_for_help ? 1 : 0);
  const TypedLine line(root, words.first(words.empty() ? 0 : words.size() - 1));
  CompletionOffers offers;
  if (asks_for_help) {
    offers.AddCommands(line.command());
  } else if (line.open_flag() != nullptr) {
    offers.AddValues(*line.open_flag());
  } else if (const std::size_t equals = start.find('=');
             start.starts_with("--") && equals != std::string::npos) {
    if (const Option* option = line.FindFlag(start.substr(0, equals))) {
      offers.AddValues(*option);
    }
    start.erase(0, equals + 1);
  } else if (start.starts_with('-')) {
    offers.AddFlags(line);
  } else if (line.mistake().empty()) {
    offers.AddCommands(line.command());
    if (const Option* positional = line.NextPositional()) {
      offers.AddValues(*positional);
    } else if (offers.words.empty()) {
      offers.AddFlags(line);
    }
  }
  out << offers.kind << "\n";
  for (const auto& [word, description] : offers.words) {
    if (word.starts_with(start)) {
      out << word << (description.empty() ? "" : "\t") << description << "\n";
    }
  }
}

}  // namespace api::cli
