// halo: the operator's command line. The files of api/cli declare its commands.

#include <exception>
#include <iostream>
#include <string>

#include <CLI/CLI.hpp>

#include "api/cli/nouns.h"
#include "api/cli/terminal.h"
#include "api/common/text_file.h"
#include "api/http_client/authorities.h"
#include "api/main/controller_command.h"
#include "api/main/doctor.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace {

namespace cli = api::cli;
using cli::Format;

template <class Value>
CLI::Option* NewOption(CLI::App& app, const std::string& names, Value* target) {
  return app.add_option(names, *target);
}

CLI::Option* NewOption(CLI::App& app, const std::string& names, bool* target) {
  return app.add_flag(names, *target);
}

// CLI11 itself would take an empty value for an absent one.
CLI::Option* NewOption(CLI::App& app, const std::string& names,
                       std::optional<std::string>* target) {
  return app.add_option_function<std::string>(
      names, [target](const std::string& value) { *target = value; });
}

void Declare(CLI::App& app, const cli::Option& given) {
  const cli::OptionRules& rules = given.rules;
  CLI::Option* option =
      std::visit([&](auto* target) { return NewOption(app, given.names, target); }, given.target);
  option->description(given.help)->required(rules.required);
  option->delimiter(rules.delimiter)->envname(rules.variable);
  // libcurl reads this file, whatever its size.
  if (given.names == "--ca-file") {
    option->check(
        [](const std::string& path) { return engine::MessageOf(api::CheckFileSize(path)); });
  }
  if (rules.one_at_a_time) {
    option->allow_extra_args(false);
  }
  if (rules.shows_default) {
    option->capture_default_str();
  }
  if (rules.hidden) {
    option->group("");
  }
  if (!rules.choices.empty()) {
    option->check(CLI::IsMember(rules.choices));
  }
  if (rules.value_name) {
    option->type_name(*rules.value_name);
  }
  if (rules.needs != nullptr) {
    option->needs(app.get_option(rules.needs));
  }
  for (const std::string& other : rules.excludes) {
    option->excludes(app.get_option(other));
  }
}

// Parents are parsed first, so `chosen` ends at the innermost command.
CLI::App* Declare(CLI::App& parent, const cli::Command& command, const cli::Command*& chosen) {
  CLI::App* app = parent.add_subcommand(command.name, command.what);
  app->footer("--output json prints JSON.\nexample: " + command.example);
  app->preparse_callback([&chosen, &command](std::size_t) { chosen = &command; });
  if (!command.alias.empty()) {
    app->alias(command.alias);
  }
  if (!command.action) {
    app->require_subcommand(1);
  }
  for (const cli::Option& option : command.options) {
    Declare(*app, option);
  }
  for (const cli::Command& inner : command.commands) {
    Declare(*app, inner, chosen);
  }
  return app;
}

// Each subcommand of the result is a heading of the help, and holds the commands under it.
cli::Command Headings() {
  cli::Command all;
  const auto add = [&all](const char* name, std::initializer_list<void (*)(cli::Command&)> nouns) {
    cli::Command& heading = all.AddCommand(name, "", "");
    for (const auto add_noun : nouns) {
      add_noun(heading);
    }
  };
  add("Policy", {cli::AddPolicyCommands, cli::AddToggleCommands, cli::AddExperimentCommands,
                 cli::AddRolloutCommands, cli::AddControllerCommand});
  add("Fleet", {cli::AddKillCommands, cli::AddDeviceCommands});
  add("People", {cli::AddUserCommands, cli::AddRequestCommands, cli::AddSelfServiceCommands});
  add("Governance", {cli::AddFreezeCommands, cli::AddBudgetCommands, cli::AddScimCommands,
                     cli::AddAgentCommands});
  add("Store", {cli::AddAuditCommands, cli::AddBackupCommand, cli::AddDoctorCommand,
                cli::AddJournalCommands, cli::AddReplayCommand});
  return all;
}

int Run(int argc, char** argv) {
  const cli::Command headings = Headings();
  const cli::Command* chosen = nullptr;
  CLI::App app("halo: inspect a store, check a policy, operate a server", "halo");
  app.set_version_flag("--version", std::string("halo ") + HALO_VERSION);
  app.require_subcommand(1);
  app.footer("example: halo journal verify --data-dir ./halo-data");
  app.fallthrough();
  std::string output = "text";
  Declare(app,
          {"-o,--output", &output, "text (default) or json", {.choices = {"text", "json", "csv"}}});
  for (const cli::Command& heading : headings.commands) {
    for (const cli::Command& command : heading.commands) {
      Declare(app, command, chosen)->group(heading.name);
    }
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    // Help and version are no errors; everything else is wrong use.
    if (error.get_exit_code() == 0) {
      return app.exit(error);
    }
    std::cerr << "error: " << error.what() << "\n";
    return 2;
  }
  if (output == "csv" && !chosen->prints_csv) {
    std::cerr << "error: this command has no CSV output\n";
    return 2;
  }
  const Format text = output == "csv" ? Format::kCsv : Format::kText;
  // An operator reads what was asked for, and what went wrong.
  engine::SetLogLevel(engine::Severity::kWarning);
  const absl::Status status = chosen->action(output == "json" ? Format::kJson : text, std::cout);
  std::cout.flush();
  if (status.ok()) {
    return 0;
  }
  std::cerr << "error: " << api::cli::PrintableLines(engine::MessageOf(status)) << "\n";
  return absl::IsInvalidArgument(status) ? 2 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  try {
    api::TrustAuthoritiesOf(getenv);
    return Run(argc, argv);
  } catch (const std::exception& error) {
    std::cerr << "error: " << error.what() << "\n";
    return 1;
  }
}
