// Describes the commands of `halo` and their options as plain data. api/main/halo.cc hands that to
// CLI11, which is slow to compile and so is included nowhere in this folder. One thread.

#pragma once

#include <functional>
#include <list>
#include <memory>
#include <variant>

#include "api/cli/core/client.h"
#include "api/cli/core/flags.h"
#include "api/policy/evidence/clickhouse.h"

namespace api::cli {

struct OptionRules {
  bool required = false;
  char delimiter = '\0';       // It splits one value into the items of a list.
  bool one_at_a_time = false;  // Each item of a list needs the option's name again.
  bool shows_default = false;
  bool hidden = false;
  const char* variable = "";  // The environment variable is read if the option is absent.
  std::vector<std::string> choices = {};
  std::optional<std::string> value_name = {};  // The help shows it instead of the type.
  // These two name earlier options of the same command.
  const char* needs = nullptr;
  std::vector<std::string> excludes = {};
  bool* is_given = nullptr;  // It is set if the option is there, even with its default.
};

struct Option {
  // The option takes no value if the target is a bool.
  using Target =
      std::variant<bool*, std::string*, std::optional<std::string>*, std::vector<std::string>*,
                   std::uint64_t*, std::optional<std::uint64_t>*, std::optional<double>*>;

  std::string names;  // Commas separate them. A name without dashes is positional.
  Target target;
  std::string help;
  OptionRules rules;
};

template <class Flags>
using CommandFunction = absl::Status (*)(const Flags&, Format, std::ostream&);

// The help lists subcommands and options in the order in which they are added.
struct Command {
  Command& AddCommand(std::string word, std::string summary, std::string usage);
  Option& Add(std::string names, Option::Target target, std::string help, OptionRules rules = {});
  Option& Find(std::string_view names);  // The option must exist.

  // Makes the command run `function`, and returns new flags for its options to fill.
  template <class Flags>
  Flags& Bind(CommandFunction<Flags> function) {
    const auto flags = std::make_shared<Flags>();
    own_flags = flags;
    return Bind(function, *flags);
  }

  // Does the same with the flags of a parent command.
  template <class Flags>
  Flags& Bind(CommandFunction<Flags> function, Flags& flags) {
    action = [function, &flags](Format format, std::ostream& out) {
      return function(flags, format, out);
    };
    return flags;
  }

  std::string name;
  std::string alias;
  std::string what;
  std::string example;
  bool prints_csv = false;
  std::list<Option> options;
  std::list<Command> commands;
  std::function<absl::Status(Format, std::ostream&)> action;  // If empty, a subcommand is required.
  std::shared_ptr<void> own_flags;
};

// These add the options that several commands share. The first two return the option of the URL.
Option& AddServerFlags(Command& command, ServerFlags& flags);
Option& AddClickHouseFlags(Command& command, evidence::ClickHouseOptions& options);
void AddStorageFlags(Command& command, StorageFlags& flags);
void AddMaskFlags(Command& command, MaskFlags& flags);
Option& AddCopyFlag(Command& command, std::vector<std::string>& files);
Option& AddPublicKeyFlag(Command& command, std::vector<std::string>& files);

// Binds a command whose flags have the member `server`.
template <class Flags>
Flags& BindRemote(Command& command, CommandFunction<Flags> function) {
  Flags& flags = command.Bind(function);
  AddServerFlags(command, flags.server);
  return flags;
}

struct PolicyFlags {
  std::string directory = ".";
};

// Binds a command whose flags have the member `directory`.
template <class Flags>
Flags& BindLocal(Command& command, CommandFunction<Flags> function) {
  Flags& flags = command.Bind(function);
  command.Add("--policy-dir", &flags.directory, "the policy directory (.)");
  return flags;
}

// Binds a command whose flags have the members `directory` and `name`.
template <class Flags>
Flags& BindDocument(Command& command, CommandFunction<Flags> function) {
  Flags& flags = BindLocal(command, function);
  command.Add("NAME", &flags.name, "its name in the policy", {.required = true});
  return flags;
}

// A command with these flags reads a policy directory or a server (policy_source.h).
struct SourceFlags : PolicyFlags {
  bool has_directory = false;
  ServerFlags server;
};
// Adds --policy-dir and --server, which exclude each other. Returns the option of the URL.
Option& AddSourceFlags(Command& command, SourceFlags& flags);

// Binds a command whose flags derive from SourceFlags.
template <class Flags>
Flags& BindEither(Command& command, CommandFunction<Flags> function) {
  Flags& flags = command.Bind(function);
  AddSourceFlags(command, flags);
  return flags;
}

struct UserFlags : SourceFlags {
  std::string user;
  std::vector<std::string> groups;  // The values of the flag; TypedGroups reads them.
};
void AddUserFlags(Command& command, UserFlags& flags);

}  // namespace api::cli
