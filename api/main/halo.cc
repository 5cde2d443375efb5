// halo: the operator's command line. The files of api/cli declare its commands.

#include <exception>
#include <filesystem>
#include <iostream>
#include <string>

#include <CLI/CLI.hpp>

#include "api/cli/adapter/commands.h"
#include "api/cli/core/completion.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/style.h"
#include "api/cli/core/terminal.h"
#include "api/cli/core/usage.h"
#include "api/cli/core/yaml_output.h"
#include "api/cli/kinds/commands.h"
#include "api/cli/resources/commands.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/http_client/authorities.h"
#include "api/main/controller_command.h"
#include "api/main/doctor.h"
#include "engine/base/cures.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/postgres/client/authorities.h"

namespace {

namespace cli = api::cli;
using cli::Format;

constexpr char kIntroduction[] =
    R"(Halo: set up a server, operate it, check a policy, inspect a store

To begin:
    halo init DIR        set up a server of your own
    halo login URL       use a server that exists
    halo doctor          check an installation
    halo help COMMAND    show the flags and an example of a command
)";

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
  if (rules.is_given != nullptr) {
    option->each([is_given = rules.is_given](const std::string&) { *is_given = true; });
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

// Puts the name that the program was called by into a text with examples.
std::string Renamed(const std::string& text, const CLI::App& app) {
  const CLI::App* parent = app.get_parent();
  return parent == nullptr ? api::Substitute(text, {{"halo ", app.get_name() + " "}})
                           : Renamed(text, *parent);
}

// Parents are parsed first, so `chosen` ends at the innermost command. Declaring all flags would
// take a quarter of a start, so a command that `words` do not name gets only its line in the help.
CLI::App* Declare(CLI::App& parent, const cli::Command& command,
                  const std::vector<std::string>& words, const cli::Command*& chosen) {
  CLI::App* app = parent.add_subcommand(command.name, command.what);
  app->footer(Renamed("-o json and -o yaml print data.\nexample: " + command.example, parent));
  app->preparse_callback([&chosen, &command](std::size_t) { chosen = &command; });
  if (!command.alias.empty()) {
    app->alias(command.alias);
  }
  if (!command.action) {
    app->require_subcommand(1);
  }
  if (std::ranges::none_of(words, [app](const auto& word) { return app->check_name(word); })) {
    return app;
  }
  for (const cli::Option& option : command.options) {
    Declare(*app, option);
  }
  for (const cli::Command& inner : command.commands) {
    Declare(*app, inner, words, chosen);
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
  add("Setup", {cli::AddInitCommand, cli::AddLoginCommands});
  add("Resources", {cli::AddResourceCommands, cli::kinds::AddCommands, cli::adapter::AddCommands});
  add("Policy", {cli::AddPolicyCommands, cli::AddToggleCommands, cli::AddExperimentCommands,
                 cli::AddRolloutCommands, cli::AddControllerCommand});
  add("Fleet", {cli::AddKillCommands, cli::AddDeviceCommands});
  add("People", {cli::AddUserCommands, cli::AddRequestCommands, cli::AddSelfServiceCommands,
                 cli::AddServiceTokenCommands});
  add("Governance", {cli::AddFreezeCommands, cli::AddBudgetCommands, cli::AddScimCommands,
                     cli::AddAgentCommands});
  add("Store", {cli::AddAuditCommands, cli::AddBackupCommand, cli::AddDoctorCommand,
                cli::AddJournalCommands, cli::AddRecoverCommands, cli::AddReplayCommand,
                cli::AddRestoreBackupCommand, cli::AddStoreCommands});
  add("Programs", {cli::AddJobCommands, cli::AddIndexCommands, cli::AddReleaseCommands});
  return all;
}

// CLI11's own `help` would describe the command that was parsed.
std::string HelpOf(CLI::App& root, const cli::TypedLine& line) {
  CLI::App* app = &root;
  for (const cli::Command* command : std::span(line.path()).subspan(1)) {
    app = app->get_subcommand(command->name);
  }
  return app->get_formatter()->make_help(app, line.Name(), CLI::AppFormatMode::Normal);
}

// Adds the commands that are about the program itself.
void AddProgramCommands(cli::Command& heading, CLI::App& app, const cli::Command& root) {
  cli::Command& help = heading.AddCommand("help", "show the help of a command", "halo help kill");
  const auto topic = std::make_shared<std::vector<std::string>>();
  help.Add("COMMAND", topic.get(), "a command, and its subcommand");
  help.action = [topic, &app, &root](Format, std::ostream&) {
    const cli::TypedLine line(root, *topic);
    if (!line.mistake().empty()) {
      return absl::InvalidArgumentError(line.mistake());
    }
    std::cout << HelpOf(app, line);
    return absl::OkStatus();
  };
  cli::AddCompletionCommand(heading, app.get_name());
  heading.AddCommand("version", "print the version", "halo version").action =
      [](Format format, std::ostream& out) {
        out << (format == Format::kJson ? "{\"version\":\"" HALO_VERSION "\"}\n"
                                        : "halo " HALO_VERSION "\n");
        return absl::OkStatus();
      };
}

int Fail(const std::string& message) {
  std::cerr << cli::Toned(std::cerr, cli::Tone::kBad, "error:") << " "
            << cli::PrintableLines(message) << "\n";
  return 1;
}

int FailOfUse(const std::string& message, const cli::TypedLine& line) {
  Fail(message + "\nRun `" + line.Name() + " --help` for usage.");
  return 2;
}

int FailOfParsing(const CLI::ParseError& error, CLI::App& app, const cli::TypedLine& line) {
  if (!line.mistake().empty()) {
    return FailOfUse(line.mistake(), line);
  }
  if (line.command().action || error.get_name() != "RequiredError") {
    return FailOfUse(error.what(), line);
  }
  // A script that forgot the verb still fails, and gets no help among its data.
  std::cerr << HelpOf(app, line);
  return 2;
}

int RunChosen(const cli::Command& chosen, const std::string& output, const cli::TypedLine& line) {
  if (output == "csv" && !chosen.prints_csv) {
    return FailOfUse("this command has no CSV output", line);
  }
  const Format format = output == "text"  ? Format::kText
                        : output == "csv" ? Format::kCsv
                                          : Format::kJson;
  cli::YamlOutput converter(std::cout);
  std::ostream yaml(&converter);
  // An operator reads what was asked for, and what went wrong.
  engine::SetLogLevel(engine::Severity::kWarning);
  const absl::Status status = chosen.action(format, output == "yaml" ? yaml : std::cout);
  std::cout.flush();
  if (status.ok()) {
    return 0;
  }
  const std::string message = engine::MessageOf(status);
  // `halo diff` reports differences by its exit code alone.
  if (message.empty()) {
    return 1;
  }
  return absl::IsInvalidArgument(status) ? FailOfUse(message, line) : Fail(message);
}

int Run(int argc, char** argv) {
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  const std::string called = std::filesystem::path(argc > 0 ? argv[0] : "").filename();
  cli::Command root;
  root.name = api::IsWordWith(called, "-_.") ? called : "halo";
  CLI::App app("", root.name);
  app.description(Renamed(kIntroduction, app));
  app.set_version_flag("--version", std::string("halo ") + HALO_VERSION);
  app.require_subcommand(1);
  app.footer(Renamed("example: halo journal verify --data-dir ./halo-data", app));
  app.fallthrough();
  std::string output = "text";
  Declare(app, root.Add("-o,--output", &output, "the format (text); few commands have csv",
                        {.choices = {"text", "json", "yaml", "csv"}}));
  // CLI11 would take the sign of `-o=json` for a part of the value.
  app.get_option("-o")->transform(
      [](const std::string& value) { return value.substr(value.starts_with('=') ? 1 : 0); });
  cli::Command headings = Headings();
  AddProgramCommands(headings.AddCommand("Shell", "", ""), app, root);
  const cli::Command* chosen = nullptr;
  for (cli::Command& heading : headings.commands) {
    for (const cli::Command& command : heading.commands) {
      Declare(app, command, words, chosen)->group(heading.name);
    }
    root.commands.splice(root.commands.end(), heading.commands);
  }
  if (!words.empty() && words[0] == cli::kCompleteWord) {
    cli::PrintCompletions(root, std::span(words).subspan(1), std::cout);
    return 0;
  }
  const cli::TypedLine line(root, words);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    // Help and version are no errors; everything else is wrong use.
    return error.get_exit_code() == 0 ? app.exit(error) : FailOfParsing(error, app, line);
  }
  cli::adapter::RestoreCommandWords(*chosen, words);
  return RunChosen(*chosen, output, line);
}

}  // namespace

int main(int argc, char** argv) {
  try {
    engine::UseCommandLineCures();
    api::TrustAuthoritiesOf(getenv);
    engine::postgres::SetMachineAuthorityFile(getenv("SSL_CERT_FILE"));
    return Run(argc, argv);
  } catch (const std::exception& error) {
    return Fail(error.what());
  }
}
