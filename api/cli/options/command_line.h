// Binds the words and options of `halo` to its commands. Only this folder and api/main/halo.cc
// include CLI11, and they are compiled as one unit. To add a command, write its flags and its
// function in api/cli, and bind them here as AddWhoami does.

#pragma once

#include <any>
#include <functional>
#include <iostream>
#include <list>
#include <string>

#include <CLI/CLI.hpp>

#include "api/cli/control_commands.h"
#include "api/policy/evidence/clickhouse.h"

namespace api::cli {

// Holds the flags of all commands, and what the chosen one does.
struct CommandLine {
  template <class Flags>
  using Function = absl::Status (*)(const Flags&, Format, std::ostream&);

  // Makes `command` run `function`, and returns the flags for its options to fill.
  template <class Flags>
  Flags& Bind(CLI::App& command, Function<Flags> function) {
    return Bind(command, function, std::any_cast<Flags&>(all_flags.emplace_back(Flags())));
  }

  // Does the same with the flags of a parent command.
  template <class Flags>
  Flags& Bind(CLI::App& command, Function<Flags> function, Flags& flags) {
    // Parents are parsed first, so a subcommand replaces their action.
    command.preparse_callback([this, function, &flags](std::size_t) {
      action = [function, &flags](Format format) { return function(flags, format, std::cout); };
    });
    return flags;
  }

  std::list<std::any> all_flags;
  std::function<absl::Status(Format)> action;
};

inline CLI::App& AddCommand(CLI::App& parent, const std::string& name, const std::string& what,
                            const std::string& example) {
  return *parent.add_subcommand(name, what)
              ->footer("--output json prints JSON.\nexample: " + example);
}

inline CLI::Option* AddChoice(CLI::App& command, const char* name, std::string& value,
                              const char* what, const std::vector<std::string>& choices) {
  return command.add_option(name, value, what)->check(CLI::IsMember(choices));
}

inline void AddServerFlags(CLI::App& command, ServerFlags& flags) {
  command.add_option("--server", flags.url,
                     "the server's URL (HALO_SERVER); set HALO_TOKEN or HALO_SESSION to log in");
  command.add_option("--ca-file", flags.ca_file, "further CA certificates to trust, in PEM");
}

// Binds a command whose flags have the member `server`.
template <class Flags>
Flags& BindRemote(CLI::App& command, CommandLine& line, CommandLine::Function<Flags> function) {
  Flags& flags = line.Bind(command, function);
  AddServerFlags(command, flags.server);
  return flags;
}

// Binds a command whose flags have the member `directory`.
template <class Flags>
Flags& BindLocal(CLI::App& command, CommandLine& line, CommandLine::Function<Flags> function) {
  Flags& flags = line.Bind(command, function);
  command.add_option("--policy-dir", flags.directory, "the policy directory (.)");
  return flags;
}

// Returns the option of the URL, which is required.
CLI::Option* AddClickHouseFlags(CLI::App& command, evidence::ClickHouseOptions& options);
KillFlags& AddKillFlags(CLI::App& command, CommandLine& line);

void AddGovernanceCommands(CLI::App& app, CommandLine& line);
void AddPeopleCommands(CLI::App& app, CommandLine& line);
void AddPolicyCommands(CLI::App& app, CommandLine& line);
void AddServerCommands(CLI::App& app, CommandLine& line);
void AddStoreCommands(CLI::App& app, CommandLine& line);

}  // namespace api::cli
