#include "api/cli/resources/commands.h"

#include "api/cli/resources/pause.h"

namespace api::cli {
namespace resources {
namespace {

template <class Flags>
Flags& BindToResources(Command& command, CommandFunction<Flags> function) {
  Flags& flags = BindRemote(command, function);
  command.Add("--tenant", &flags.tenant,
              "a tenant's dimension or header, as in team=pay; repeat for several",
              {.delimiter = ',',
               .one_at_a_time = true,
               .variable = "HALO_TENANT",
               .value_name = "KEY=VALUE"});
  return flags;
}

void AddNameOptions(Command& command, TargetFlags& flags, bool needs_kind, const char* names) {
  command.Add("KIND", &flags.kind, "the kind or its plural; `halo get` lists them",
              {.required = needs_kind});
  command.Add("NAME", &flags.names, names);
  command.Add("--owner", &flags.owner, "the name or id of the owner; the same as OWNER/NAME");
}

void AddFilterOptions(Command& command, TargetFlags& flags) {
  command.Add("-l,--selector", &flags.selector, "labels to match, such as env=prod,tier!=db");
  command.Add("--search", &flags.search, "a search, such as \"spec.replicas > 3\"");
}

void AddReasonOption(Command& command, ClientFlags& flags) {
  command.Add("--reason", &flags.reason, "why, for the audit and the history");
}

template <class Flags>
void AddConsentOptions(Command& command, Flags& flags) {
  AddReasonOption(command, flags);
  command.Add("-y,--yes", &flags.is_confirmed, "do not ask");
  command.Add("--dry-run", &flags.is_dry_run, "only show what would change");
}

void AddRevert(Command& halo) {
  Command& command = halo.AddCommand("revert", "give a resource an earlier state again",
                                     "halo revert cluster prod --generation 4");
  RevertFlags& flags = BindToResources(command, Revert);
  AddNameOptions(command, flags, true, "a whole name, or at least 8 characters of an id");
  command.Add("--generation", &flags.generation, "the generation to go back to (the one before)");
  command.Add("--as-of", &flags.as_of, "go back to a transaction or an RFC 3339 time",
              {.excludes = {"--generation"}});
  AddMaskFlags(command, flags.mask);
  AddConsentOptions(command, flags);
}

void AddRestore(Command& halo) {
  Command& command = halo.AddCommand("restore", "bring back a deleted resource and its children",
                                     "halo restore cluster prod");
  RestoreFlags& flags = BindToResources(command, Restore);
  AddNameOptions(command, flags, true, "a whole name or id; without one, list the deleted ones");
  AddConsentOptions(command, flags);
}

void AddRunControlOptions(Command& command, TargetFlags& flags) {
  AddNameOptions(command, flags, true, "whole names, or at least 8 characters of ids");
  AddReasonOption(command, flags);
}

void AddRunControl(Command& halo, const std::string& name, const char* summary,
                   CommandFunction<TargetFlags> function) {
  Command& command = halo.AddCommand(name, summary, "halo " + name + " cluster prod");
  AddRunControlOptions(command, BindToResources(command, function));
}

void AddPause(Command& halo) {
  Command& command = halo.AddCommand("pause", "make the runners leave a resource alone",
                                     "halo pause cluster prod");
  PauseFlags& flags = BindToResources(command, Pause);
  AddRunControlOptions(command, flags);
  command.Add("--timeout", &flags.timeout, "how long to wait for scripts that still run",
              {.shows_default = true});
}

void AddUndo(Command& halo) {
  Command& command =
      halo.AddCommand("undo", "take back what somebody did to resources",
                      "halo undo --actor alice@example.com --since 2026-11-30T14:02:00Z --dry-run");
  UndoFlags& flags = BindToResources(command, Undo);
  command.Add("--actor", &flags.actor, "whose changes, as `halo history` names them",
              {.required = true});
  command.Add("--since", &flags.since, "an RFC 3339 time, an age, or the first transaction",
              {.required = true});
  command.Add("--until", &flags.until, "an RFC 3339 time, an age, or the last transaction (now)");
  AddMaskFlags(command, flags.mask);
  AddConsentOptions(command, flags);
}

void AddGet(Command& halo) {
  Command& command =
      halo.AddCommand("get", "list resources, or the kinds", "halo get clusters -l env=prod");
  GetFlags& flags = BindToResources(command, Get);
  AddNameOptions(command, flags, false, "names, ids or unique prefixes; by default all");
  AddFilterOptions(command, flags);
  command.Add("--as-of", &flags.as_of, "show the state at a transaction or an RFC 3339 time");
  command.Add("-w,--watch", &flags.watches, "keep printing resources as they change",
              {.excludes = {"--as-of"}});
  command.Add("--reports", &flags.shows_reports, "show the adapters' reports with their data",
              {.excludes = {"--as-of", "--watch"}});
  AddMaskFlags(command, flags.mask);
}

void AddDelete(Command& halo) {
  Command& command = halo.AddCommand("delete", "delete resources", "halo delete cluster prod");
  DeleteFlags& flags = BindToResources(command, Delete);
  AddNameOptions(command, flags, false, "whole names, or at least 8 characters of ids");
  AddFilterOptions(command, flags);
  AddFileOptions(command, flags, false);
  AddReasonOption(command, flags);
  command.Add("--now", &flags.skips_delay, "skip the kind's deletion delay; for admins");
  command.Add("--force", &flags.forces, "remove them and their children without their adapters");
  command.Add("--ignore-not-found", &flags.ignores_missing, "skip resources that do not exist");
}

void AddWait(Command& halo) {
  Command& command = halo.AddCommand("wait", "wait for a condition of resources, or their removal",
                                     "halo wait cluster prod --for Reconciled --timeout 10m");
  WaitFlags& flags = BindToResources(command, Wait);
  AddNameOptions(command, flags, false, "names, ids or unique prefixes; by default all");
  AddFilterOptions(command, flags);
  AddFileOptions(command, flags, false);
  command.Add("--for", &flags.goal, "CONDITION, CONDITION=False or delete", {.required = true});
  command.Add("--timeout", &flags.timeout, "how long to wait; 0 checks once",
              {.shows_default = true});
  AddMaskFlags(command, flags.mask);
}

ApplyFlags& BindToFiles(Command& command, CommandFunction<ApplyFlags> function) {
  ApplyFlags& flags = BindToResources(command, function);
  AddFileOptions(command, flags, true);
  command.Add("--prune", &flags.prunes, "also delete what matches -l and is in no file");
  command.Add("-l,--selector", &flags.selector, "the labels of what to prune, such as repo=fleet");
  command.Add("--take-over", &flags.takes_over, "replace another value of a label that -l names");
  AddMaskFlags(command, flags.mask);
  return flags;
}

void AddAll(Command& halo) {
  AddGet(halo);
  Command& apply = halo.AddCommand("apply", "create or change resources to match files",
                                   "halo apply -f fleet.yaml");
  ApplyFlags& apply_flags = BindToFiles(apply, Apply);
  apply.Add("--dry-run", &apply_flags.is_dry_run, "only ask the server, and change nothing");
  AddReasonOption(apply, apply_flags);
  Command& diff =
      halo.AddCommand("diff", "show what apply would change", "halo diff -f fleet.yaml");
  BindToFiles(diff, Diff);
  AddDelete(halo);
  Command& history = halo.AddCommand("history", "show who changed a resource, and how",
                                     "halo history cluster prod");
  TargetFlags& history_flags = BindToResources(history, History);
  AddNameOptions(history, history_flags, true,
                 "a name, an id or a unique prefix; the whole name or id of a removed one");
  AddMaskFlags(history, history_flags.mask);
  AddPause(halo);
  AddRunControl(halo, "resume", "end a resource's pause", Resume);
  AddRunControl(halo, "rerun", "make the adapters work on a resource again", Rerun);
  AddRevert(halo);
  AddRestore(halo);
  AddUndo(halo);
  AddWait(halo);
}

}  // namespace

void AddFileOptions(Command& command, FileFlags& flags, bool is_required) {
  command.Add("-f,--filename", &flags.files,
              "a YAML or JSON file, a folder, or - for standard input",
              {.required = is_required, .value_name = "FILE"});
  command.Add("-R,--recursive", &flags.is_recursive, "read the folders within a folder too");
}

absl::Status CheckNamesOrFiles(const TargetFlags& names, const FileFlags& files) {
  const bool has_target = !names.kind.empty() || names.owner || names.selector || names.search;
  return has_target == files.files.empty()
             ? absl::OkStatus()
             : absl::InvalidArgumentError(
                   "give either a kind with names, -l or --search, or -f FILE");
}

}  // namespace resources

void AddResourceCommands(Command& halo) {
  resources::AddAll(halo);
}

}  // namespace api::cli
