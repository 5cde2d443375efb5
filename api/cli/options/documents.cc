// The options of the commands for a policy and its documents.

#include "api/cli/document_commands.h"
#include "api/cli/options/command_line.h"
#include "engine/base/text.h"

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

void AddTogglePropose(CLI::App& toggle, CommandLine& line) {
  CLI::App& propose = AddCommand(
      toggle, "propose", "ask the server for a pull request that changes a toggle",
      "halo toggle propose github-mcp --rule pilot --percent 25 --reason 'the pilot went well'");
  auto& flags = BindRemote(propose, line, TogglePropose);
  propose.add_option("NAME", flags.name, "the toggle")->required();
  propose.add_option("--reason", flags.texts["reason"], "the reason for the change")->required();
  AddChoice(propose, "--default", flags.default_state, "the state if no rule matches",
            {"on", "off"});
  propose.add_option("--expires", flags.texts["expires"], "the last day: YYYY-MM-DD");
  CLI::Option* rule =
      propose.add_option("--rule", flags.texts["rule"], "the rule's name, or its index from 0");
  propose.add_option("--percent", flags.percent, "the rule's share of users: 0 to 100")
      ->needs(rule);
  for (const std::string list : {"Rings", "Groups", "Users"}) {
    const std::string noun = engine::LowerCase(list);
    propose.add_option("--add-" + noun, flags.lists["add" + list], noun + " to add: a,b")
        ->delimiter(',')
        ->needs(rule);
    propose.add_option("--remove-" + noun, flags.lists["remove" + list], noun + " to remove: a,b")
        ->delimiter(',')
        ->needs(rule);
  }
}

void AddToggles(CLI::App& app, CommandLine& line) {
  CLI::App& toggle =
      AddCommand(app, "toggle", "list, evaluate, change or kill toggles", "halo toggle list");
  toggle.require_subcommand(1);
  BindLocal(
      AddCommand(toggle, "list", "list the toggles", "halo toggle list --policy-dir ./policy"),
      line, ToggleList);
  BindLocal(AddCommand(toggle, "stale", "list the toggles that have expired", "halo toggle stale"),
            line, ToggleStale);
  CLI::App& eval = AddCommand(toggle, "eval", "explain each toggle's state for a user",
                              "halo toggle eval --user alice@example.com --groups eng");
  auto& flags = BindLocal(eval, line, ToggleEval);
  eval.add_option("--user", flags.user, "the user's id")->required();
  eval.add_option("--groups", flags.groups, "the user's groups: a,b")->delimiter(',');
  eval.add_option("--ring", flags.ring, "another ring than the user's own");
  eval.add_option("--killed", flags.killed, "toggles that count as killed: x,y")->delimiter(',');
  AddTogglePropose(toggle, line);
  CLI::App& kill = AddCommand(toggle, "kill", "turn a toggle off for everybody",
                              "halo toggle kill github-mcp --reason 'it times out'");
  KillFlags& kill_flags = AddKillFlags(kill, line);
  kill_flags.kind = "toggle";
  kill.add_flag("--unkill", kill_flags.unkill, "lift the kill instead");
}

template <class Flags>
Flags& BindDocument(CLI::App& command, CommandLine& line, CommandLine::Function<Flags> function) {
  Flags& flags = BindLocal(command, line, function);
  command.add_option("NAME", flags.name, "its name in the policy")->required();
  return flags;
}

void AddVerdictSources(CLI::App& command, ExperimentFlags& flags) {
  command.add_option("--verdicts-file", flags.verdicts_file, "a JSON file with verdicts to show");
  AddServerFlags(command, flags.server);
  command.get_option("--server")
      ->description("ask this server instead; set HALO_TOKEN or HALO_SESSION to log in")
      ->excludes("--verdicts-file", "--policy-dir");
}

void AddExperiments(CLI::App& app, CommandLine& line) {
  CLI::App& exp = AddCommand(app, "exp", "list, analyze, start, pause or conclude experiments",
                             "halo exp list");
  exp.require_subcommand(1);
  CLI::App& list =
      AddCommand(exp, "list", "list the experiments", "halo exp list --policy-dir ./policy");
  AddVerdictSources(list, BindLocal(list, line, ExperimentList));
  CLI::App& show = AddCommand(exp, "show", "show variants, metrics, stopping rule and verdict",
                              "halo exp show opus-canary");
  AddVerdictSources(show, BindDocument(show, line, ExperimentShow));
  CLI::App& analyze =
      AddCommand(exp, "analyze", "evaluate the evidence once and print the verdict",
                 "halo exp analyze opus-canary --clickhouse-url http://localhost:8123");
  auto& analysis = BindDocument(analyze, line, ExperimentAnalyze);
  AddClickHouseFlags(analyze, analysis.clickhouse);
  analyze.add_option("--verdicts-file", analysis.verdicts_file,
                     "a JSON file that gets the verdict");
  const auto add_verb = [&](const std::string& verb, const std::string& status) {
    CLI::App& command = AddCommand(exp, verb, "set the status to " + status + " in the YAML file",
                                   "halo exp " + verb + " opus-canary");
    BindDocument(command, line, ExperimentSet).status = status;
  };
  add_verb("start", "running");
  add_verb("pause", "paused");
  add_verb("conclude", "concluded");
  CLI::App& propose =
      AddCommand(exp, "propose", "ask the server for a pull request that sets the status",
                 "halo exp propose opus-canary --status paused");
  auto& flags = BindRemote(propose, line, ExperimentPropose);
  propose.add_option("NAME", flags.name, "the experiment")->required();
  AddChoice(propose, "--status", flags.status, "the new status", {"running", "paused", "concluded"})
      ->required();
}

MoveFlags& AddMoveFlags(CLI::App& command, CommandLine& line) {
  auto& flags = BindDocument(command, line, RolloutMove);
  command.add_option("--reason", flags.reason, "the reason for the pull request")->required();
  command.add_option("--base", flags.base, "the base branch (the default branch of origin)");
  command.add_flag("--dry-run", flags.dry_run, "print the diff and open nothing");
  return flags;
}

void AddGateSources(CLI::App& command, RolloutFlags& flags) {
  AddServerFlags(command, flags.server);
  command.get_option("--server")
      ->description("the server with the controller's state; set HALO_TOKEN or HALO_SESSION");
  command.add_option("--data-dir", flags.data_dir, "a data directory with the controller's state")
      ->excludes("--server");
  AddClickHouseFlags(command, flags.clickhouse)->required(false);
}

void AddRollouts(CLI::App& app, CommandLine& line) {
  CLI::App& rollout = AddCommand(app, "rollout", "inspect rollouts and move them by pull request",
                                 "halo rollout list");
  rollout.require_subcommand(1);
  const auto add = [&rollout](const std::string& name, const char* what,
                              const char* more) -> CLI::App& {
    return AddCommand(rollout, name, what, "halo rollout " + name + " " + more);
  };
  BindLocal(add("list", "list the rollouts", "--policy-dir ./policy"), line, RolloutList);
  BindDocument(add("plan", "show each step and its earliest start", "new-opus"), line, RolloutPlan);
  CLI::App& status = add("status", "show the live step's gates and the history", "new-opus");
  AddGateSources(status, BindDocument(status, line, RolloutStatus));
  CLI::App& simulate = add("simulate", "walk through the steps with assumed evidence",
                           "new-opus --breach-step canary-25");
  auto& flags = BindDocument(simulate, line, RolloutSimulate);
  AddChoice(simulate, "--scenario", flags.scenario, "regression fails the first step with metrics",
            {"healthy", "regression"});
  simulate.add_option("--breach-step", flags.breach_step,
                      "the step that fails: its name, or its index from 0");
  simulate.add_option("--approve-after", flags.approve_after, "how long an approval takes (4h)");
  CLI::App& advance = add("advance", "open a pull request for the next step, or to complete",
                          "new-opus --reason 'errors are flat'");
  MoveFlags& advancing = AddMoveFlags(advance, line);
  advance.add_flag("--force", advancing.force, "override a failed gate");
  AddGateSources(advance, advancing);
  CLI::App& pause =
      add("pause", "open a pull request that holds the live step", "new-opus --reason holidays");
  AddMoveFlags(pause, line).verb = rollouts::Verb::kPause;
  CLI::App& rollback = add("rollback", "open a pull request that undoes the rollout",
                           "new-opus --reason 'too many errors'");
  AddMoveFlags(*rollback.alias("abort"), line).verb = rollouts::Verb::kRollBack;
}

}  // namespace

CLI::Option* AddClickHouseFlags(CLI::App& command, evidence::ClickHouseOptions& options) {
  CLI::Option* url =
      command.add_option("--clickhouse-url,--clickhouse", options.url, "the URL of ClickHouse");
  command.add_option("--clickhouse-database,--database", options.database, "its database")
      ->envname("HALO_CLICKHOUSE_DATABASE");
  command.add_option("--clickhouse-user,--user", options.user, "its user")
      ->envname("HALO_CLICKHOUSE_USER");
  command
      .add_option("--clickhouse-password-file", options.password_file,
                  "a file with the password; or set HALO_CLICKHOUSE_PASSWORD")
      ->envname("HALO_CLICKHOUSE_PASSWORD_FILE");
  if (const char* password = std::getenv("HALO_CLICKHOUSE_PASSWORD")) {
    options.password = password;
  }
  return url->envname("HALO_CLICKHOUSE_URL")->required();
}

void AddPolicyCommands(CLI::App& app, CommandLine& line) {
  AddPolicy(app, line);
  AddWhoami(app, line);
  AddToggles(app, line);
  AddExperiments(app, line);
  AddRollouts(app, line);
}

}  // namespace api::cli
