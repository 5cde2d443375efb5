// The options of the commands for a policy and its documents.

#include "api/cli/control_commands.h"
#include "api/cli/options/command_line.h"

namespace api::cli {
namespace {

void AddPolicy(CLI::App& app, CommandLine& line) {
  CLI::App& policy = AddCommand(app, "policy", "a policy directory", "halo policy check ./policy");
  policy.require_subcommand(1);
  CLI::App& check = AddCommand(policy, "check", "list errors and warnings with file and line",
                               "halo policy check ./policy");
  check.add_option("DIR,--policy-dir", line.Bind(check, PolicyCheck).directory,
                   "the policy directory (.)");
  CLI::App& compile = AddCommand(policy, "compile", "print the policy as one JSON snapshot",
                                 "halo policy compile ./policy > snapshot.json");
  compile.add_option("DIR,--policy-dir", line.Bind(compile, PolicyCompile).directory,
                     "the policy directory (.)");
}

void AddWhoami(CLI::App& app, CommandLine& line) {
  CLI::App& whoami = AddCommand(app, "whoami", "show a user's ring and variants",
                                "halo whoami --policy-dir ./policy --user alice@example.com");
  auto& flags = BindLocal(whoami, line, Whoami);
  whoami.add_option("--user", flags.user, "the user's id")->required();
  whoami.add_option("--groups", flags.groups, "the user's groups: a,b")->delimiter(',');
}

}  // namespace

void AddPolicyCommands(CLI::App& app, CommandLine& line) {
  AddPolicy(app, line);
  AddWhoami(app, line);
}

}  // namespace api::cli
