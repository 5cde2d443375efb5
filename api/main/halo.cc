// halo: the operator's command line. api/cli/options declares its commands.

#include <exception>
#include <iostream>
#include <string>

#include "api/cli/options/command_line.h"
#include "api/cli/terminal.h"
#include "api/main/controller_command.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace {

using api::cli::Format;

// Lists the commands that `add` declares under a heading of their own in the help.
void AddGroup(CLI::App& app, api::cli::CommandLine& line, const char* heading,
              void (*add)(CLI::App&, api::cli::CommandLine&)) {
  add(app, line);
  for (CLI::App* command : app.get_subcommands({})) {
    if (command->get_group() == app.get_group()) {
      command->group(heading);
    }
  }
}

int Run(int argc, char** argv) {
  api::cli::CommandLine line;
  CLI::App app("halo: inspect a store, check a policy, operate a server", "halo");
  app.set_version_flag("--version", std::string("halo ") + HALO_VERSION);
  app.require_subcommand(1);
  app.footer("example: halo journal verify --data-dir ./halo-data");
  app.fallthrough();
  std::string output = "text";
  api::cli::AddChoice(app, "--output", output, "text (default) or json", {"text", "json"});
  AddGroup(app, line, "Policy", api::cli::AddPolicyCommands);
  AddGroup(app, line, "Policy", api::cli::AddControllerCommand);
  AddGroup(app, line, "Fleet", api::cli::AddServerCommands);
  AddGroup(app, line, "People", api::cli::AddPeopleCommands);
  AddGroup(app, line, "Governance", api::cli::AddGovernanceCommands);
  AddGroup(app, line, "Store", api::cli::AddStoreCommands);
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
  // An operator reads what was asked for, and what went wrong.
  engine::SetLogLevel(engine::Severity::kWarning);
  const absl::Status status = line.action(output == "json" ? Format::kJson : Format::kText);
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
    return Run(argc, argv);
  } catch (const std::exception& error) {
    std::cerr << "error: " << error.what() << "\n";
    return 1;
  }
}
