// The options of the commands for budgets, the directory and agents.

#include "api/cli/governance_commands.h"
#include "api/cli/options/command_line.h"
#include "api/cli/people_commands.h"

namespace api::cli {
namespace {

void AddBudgetCommands(CLI::App& app, CommandLine& line) {
  CLI::App& budget =
      AddCommand(app, "budget", "show what was spent on models", "halo budget status");
  auto& flags = line.Bind(budget, BudgetsShow);
  CLI::App& status = AddCommand(budget, "status", "list each counter with its spend and limit",
                                "halo budget status --key user:alice@example.com");
  for (CLI::App* command : {&budget, &status}) {
    command->add_option("--budget", flags.budget, "only this budget");
    command->add_option("--key", flags.key, "only user:ID, group:NAME, ring:NAME or org");
    AddServerFlags(*command, flags.server);
  }
}

void AddScimCommands(CLI::App& app, CommandLine& line) {
  CLI::App& scim = AddCommand(app, "scim", "show provisioned users and groups, or make a token",
                              "halo scim status");
  scim.require_subcommand(0, 1);
  auto& flags = line.Bind(scim, ScimShow);
  CLI::App& status =
      AddCommand(scim, "status", "show the directory's mode and counts", "halo scim status");
  CLI::App& users = AddCommand(scim, "users", "list the provisioned users",
                               "halo scim users --group platform --active true");
  line.Bind(users, ScimUsersList, flags);
  users.add_option("--group", flags.group, "only the members of this group, by name or id");
  AddChoice(users, "--active", flags.active, "only active or deactivated users", {"true", "false"});
  CLI::App& groups = AddCommand(scim, "groups", "list the provisioned groups", "halo scim groups");
  line.Bind(groups, ScimGroupsList, flags);
  for (CLI::App* command : {&users, &groups}) {
    command->add_option("--search", flags.search, "only entries with all of these words");
  }
  for (CLI::App* command : {&scim, &status, &users, &groups}) {
    AddServerFlags(*command, flags.server);
  }
  line.Bind(AddCommand(scim, "token", "make a token for the identity provider, and its hash",
                       "halo scim token"),
            ScimTokenCreate, flags);
}

void AddCredentialFile(CLI::App& command, std::optional<std::string>& file) {
  command.add_option_function<std::string>(
      "--credential-file", [&file](const std::string& path) { file = path; },
      "a file with the credential of a workload or an agent (or set HALO_CREDENTIAL)");
  command.get_option("--server")->description("the server's URL (HALO_SERVER)");
}

void AddDelegateCommand(CLI::App& agents, CommandLine& line) {
  CLI::App& command = AddCommand(
      agents, "delegate", "print a credential for an agent, made from a credential or HALO_SESSION",
      "halo agents delegate planner --harness codex --expires-in 300");
  auto& flags = BindRemote(command, line, AgentsDelegate);
  AddCredentialFile(command, flags.credential_file);
  command.add_option("AGENT,--actor", flags.actor, "a name in agents.actors")->required();
  command.add_option("--harness", flags.harness, "the harness that the agent runs in");
  command.add_option("--actor-session", flags.session, "an id for this run of the agent");
  command.add_option("--models", flags.models, "allow only these model aliases")->delimiter(',');
  command.add_option("--expires-in", flags.expires_in, "the credential's life in seconds");
}

void AddEgressCommand(CLI::App& agents, CommandLine& line) {
  CLI::App& command =
      AddCommand(agents, "egress", "check whether a credential may call a remote agent",
                 "halo agents egress billing --skill quote --credential-file planner.jwt");
  auto& flags = BindRemote(command, line, AgentsEgress);
  AddCredentialFile(command, flags.credential_file);
  command.add_option("AGENT,--agent", flags.agent, "a name in agents.remote");
  command.add_option("--url", flags.url, "the URL to call");
  command.add_option("--skill", flags.skill, "the skill to use");
}

void AddAgents(CLI::App& app, CommandLine& line) {
  CLI::App& agents = AddCommand(app, "agents", "list agents, and make, check or revoke credentials",
                                "halo agents revocations");
  agents.require_subcommand(1);
  BindLocal(AddCommand(agents, "list", "list the agents that the policy allows",
                       "halo agents list --policy-dir ./policy"),
            line, AgentsList);
  AddDelegateCommand(agents, line);
  AddEgressCommand(agents, line);
  CLI::App& revoke = AddCommand(agents, "revoke", "revoke credentials; this cannot be undone",
                                "halo agents revoke --subject agent:planner --reason compromised");
  auto& flags = BindRemote(revoke, line, AgentsRevoke);
  revoke.add_option("--jti", flags.jti, "one credential and all that were exchanged from it");
  revoke.add_option("--subject", flags.subject, "agent:NAME, workload:SUBJECT or a user's id");
  revoke.add_option("--reason", flags.reason, "the reason for the audit")->required();
  CLI::App& list =
      AddCommand(agents, "revocations", "list the active revocations", "halo agents revocations");
  AddServerFlags(list, line.Bind(list, AgentsRevocations));
}

}  // namespace

void AddGovernanceCommands(CLI::App& app, CommandLine& line) {
  AddBudgetCommands(app, line);
  AddScimCommands(app, line);
  AddAgents(app, line);
}

}  // namespace api::cli
