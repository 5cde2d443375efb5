// The options of the commands for kills and devices.

#include "api/cli/control_commands.h"
#include "api/cli/options/command_line.h"

namespace api::cli {
namespace {

KillFlags& AddKillOfAnyKind(CLI::App& command, CommandLine& line) {
  KillFlags& flags = AddKillFlags(command, line);
  AddChoice(command, "--kind", flags.kind, "what NAME is; by default halo asks the server",
            {"experiment", "toggle", "rollout"});
  return flags;
}

void AddKills(CLI::App& app, CommandLine& line) {
  CLI::App& kill = AddCommand(app, "kill", "kill an experiment or a toggle",
                              "halo kill new-checkout --reason 'too many errors'");
  kill.add_flag("--unkill", AddKillOfAnyKind(kill, line).unkill, "lift the kill instead");
  CLI::App& unkill = AddCommand(app, "unkill", "lift a kill", "halo unkill new-checkout");
  AddKillOfAnyKind(unkill, line).unkill = true;
  CLI::App& kills = AddCommand(app, "kills", "list what is killed",
                               "halo kills --server https://halo.example.com");
  AddServerFlags(kills, line.Bind(kills, Kills));
}

void AddDevices(CLI::App& app, CommandLine& line) {
  CLI::App& devices = AddCommand(app, "devices", "list, show or revoke enrolled devices",
                                 "halo devices --server https://halo.example.com");
  auto& flags = line.Bind(devices, DevicesList);
  CLI::App& list = AddCommand(devices, "list", "list all devices", "halo devices list");
  CLI::App& show =
      AddCommand(devices, "show", "show a device and its last report", "halo devices show ID");
  show.add_option("ID", line.Bind(show, DevicesShow, flags).id, "the device")->required();
  CLI::App& revoke =
      AddCommand(devices, "revoke", "revoke a device's credential", "halo devices revoke ID");
  line.Bind(revoke, DevicesRevoke, flags);
  revoke.add_option("ID", flags.id, "the device")->required();
  for (CLI::App* command : {&devices, &list, &show, &revoke}) {
    AddServerFlags(*command, flags.server);
  }
}

}  // namespace

KillFlags& AddKillFlags(CLI::App& command, CommandLine& line) {
  auto& flags = BindRemote(command, line, Kill);
  command.add_option("NAME", flags.name, "its name in the policy")->required();
  command.add_option("--reason", flags.reason, "the reason for the audit; a kill needs one");
  return flags;
}

void AddServerCommands(CLI::App& app, CommandLine& line) {
  AddKills(app, line);
  AddDevices(app, line);
}

}  // namespace api::cli
