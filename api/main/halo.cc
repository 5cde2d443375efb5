// halo: the operator's command line. api/cli/options declares its commands.

#include <exception>
#include <iostream>
#include <string>

#include "api/cli/options/command_line.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace {

using api::cli::Format;

int Run(int argc, char** argv) {
  api::cli::CommandLine line;
  CLI::App app("halo: inspect a store, check a policy, operate a server", "halo");
  app.set_version_flag("--version", std::string("halo ") + HALO_VERSION);
  app.require_subcommand(1);
  app.footer("example: halo journal verify --data-dir ./halo-data");
  app.fallthrough();
  std::string output = "text";
  app.add_option("--output", output, "text (default) or json")
      ->check(CLI::IsMember({"text", "json"}));
  AddPolicyCommands(app, line);
  AddServerCommands(app, line);
  AddStoreCommands(app, line);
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
  std::cerr << "error: " << engine::MessageOf(status) << "\n";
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
