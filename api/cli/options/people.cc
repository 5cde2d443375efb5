// The options of the commands for sessions, self-service, requests and users.

#include "api/cli/options/command_line.h"
#include "api/cli/people_commands.h"

namespace api::cli {
namespace {

void AddOwnCommands(CLI::App& app, CommandLine& line) {
  const auto add = [&](const std::string& name, const char* what,
                       CommandLine::Function<ServerFlags> function) {
    CLI::App& command =
        AddCommand(app, name, what, "halo " + name + " --server http://127.0.0.1:8080");
    AddServerFlags(command, line.Bind(command, function));
  };
  add("effects", "list the pull requests and notifications of the server", EffectsList);
  CLI::App& me = AddCommand(app, "me", "show your roles, ring, tools and variants", "halo me");
  ServerFlags& server = line.Bind(me, MeShow);
  AddServerFlags(me, server);
  CLI::App& devices = AddCommand(me, "devices", "list your devices and why one is not compliant",
                                 "halo me devices");
  AddServerFlags(devices, line.Bind(devices, MeDevices, server));
  add("catalog", "list what you can request", CatalogList);
  CLI::App& launch =
      AddCommand(app, "launch", "set up a laptop or another environment", "halo launch laptop");
  launch
      .add_option("LAUNCHER", BindRemote(launch, line, LauncherRun).name,
                  "laptop, devcontainer, codespaces or coder")
      ->required();
  add("console", "print a one-time link that logs an operator in", ConsoleLink);
  add("logout", "end all sessions of the user of HALO_SESSION", SessionEnd);
}

void AddRequests(CLI::App& app, CommandLine& line) {
  CLI::App& requests = AddCommand(app, "requests", "list, create or decide access requests",
                                  "halo requests --status pending");
  auto& flags = line.Bind(requests, RequestsList);
  CLI::App& list = AddCommand(requests, "list", "list your requests, or all if you may approve",
                              "halo requests list --status pending");
  for (CLI::App* command : {&requests, &list}) {
    AddChoice(*command, "--status", flags.status, "only these requests",
              {"pending", "approved", "denied", "decided"});
    command->add_option("--user", flags.user, "only this user's requests");
  }
  CLI::App& create =
      AddCommand(requests, "create", "ask for an item of the catalog",
                 "halo requests create ring-opt-in beta --justification 'I test the new model'");
  line.Bind(create, RequestsCreate, flags);
  create.add_option("KIND,--kind", flags.kind, "ring-opt-in, mcp-server, model or harness")
      ->required();
  create.add_option("ITEM,--item", flags.item, "an item that `halo catalog` lists")->required();
  create.add_option("--justification,--reason", flags.justification, "why you need it")->required();
  CLI::App& approve = AddCommand(requests, "approve", "approve a request and open its pull request",
                                 "halo requests approve q1w2e3r4t5y6");
  line.Bind(approve, RequestsApprove, flags);
  CLI::App& deny = AddCommand(requests, "deny", "deny a request",
                              "halo requests deny q1w2e3r4t5y6 --note 'the ring is full'");
  line.Bind(deny, RequestsDeny, flags);
  for (CLI::App* command : {&approve, &deny}) {
    command->add_option("ID", flags.id, "the request")->required();
    command->add_option("--note,--reason", flags.note, "a note that the requester sees");
  }
  for (CLI::App* command : {&requests, &list, &create, &approve, &deny}) {
    AddServerFlags(*command, flags.server);
  }
}

void AddUsers(CLI::App& app, CommandLine& line) {
  CLI::App& users = AddCommand(app, "users", "show a user or end their sessions",
                               "halo users show alice@example.com");
  users.require_subcommand(1);
  CLI::App& show = AddCommand(users, "show", "show devices, logins, requests and revocations",
                              "halo users show alice@example.com");
  show.add_option("ID", BindRemote(show, line, UsersShow).name, "the user")->required();
  CLI::App& revoke = AddCommand(users, "revoke-sessions", "log a user out everywhere",
                                "halo users revoke-sessions alice@example.com");
  revoke.add_option("ID", BindRemote(revoke, line, UsersRevokeSessions).name, "the user")
      ->required();
}

}  // namespace

void AddPeopleCommands(CLI::App& app, CommandLine& line) {
  AddUsers(app, line);
  AddRequests(app, line);
  AddOwnCommands(app, line);
}

}  // namespace api::cli
