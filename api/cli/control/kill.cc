// `halo kill`, `unkill`, `kills` and `toggle kill`.

#include <iostream>
#include <set>

#include <absl/strings/str_format.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/terminal.h"
#include "api/common/nearest.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

struct KillFlags {
  ServerFlags server;
  std::string name;
  std::string kind;  // `experiment`, `toggle` or `rollout`. Empty: the server is asked.
  std::string reason;
  bool unkill = false;
};

struct Target {
  std::string kind;  // `experiment` or `toggle`.
  std::string name;
  auto operator<=>(const Target&) const = default;
};

Target TargetOfKill(const JsonValue& entry) {
  constexpr std::string_view kPrefix = "toggle:";
  const std::string name = TextAt(entry, "experiment");
  return name.starts_with(kPrefix) ? Target{"toggle", name.substr(kPrefix.size())}
                                   : Target{"experiment", name};
}

absl::StatusOr<Target> TargetOfRollout(const JsonValue& rollout) {
  const std::string experiment = TextAt(rollout, "rollout.experiment");
  if (!policy::IsValidName(experiment)) {
    return absl::FailedPreconditionError("the rollout has no experiment that could be killed");
  }
  return Target{"experiment", experiment};
}

// A refusal reads as null: a server without a policy has no lists, yet it accepts kills.
absl::StatusOr<JsonValue> LookUp(const ServerFlags& server, const std::string& path) {
  absl::StatusOr<JsonValue> answer = CallServer(server, path);
  if (absl::IsAborted(answer.status())) {
    return JsonValue();
  }
  return answer;
}

absl::Status FindInKillList(const KillFlags& flags, std::set<Target>& found) {
  ASSIGN_OR_RETURN(const JsonValue list, CallServer(flags.server, "killswitch"));
  for (const JsonValue& entry : ListAt(list, "killed")) {
    if (const Target target = TargetOfKill(entry); target.name == flags.name) {
      found.insert(target);
    }
  }
  return absl::OkStatus();
}

absl::Status FindInPolicy(const KillFlags& flags, std::set<Target>& found) {
  ASSIGN_OR_RETURN(const JsonValue experiment, LookUp(flags.server, "experiments/" + flags.name));
  if (TextAt(experiment, "name") == flags.name) {
    found.insert({"experiment", flags.name});
  }
  // The list works while the audit is broken, which the route of one toggle does not.
  ASSIGN_OR_RETURN(const JsonValue toggles, LookUp(flags.server, "toggles"));
  for (const JsonValue& toggle : ListAt(toggles, "toggles")) {
    if (TextAt(toggle, "name") == flags.name) {
      found.insert({"toggle", flags.name});
    }
  }
  ASSIGN_OR_RETURN(const JsonValue rollout, LookUp(flags.server, "rollouts/" + flags.name));
  const absl::StatusOr<Target> target = TargetOfRollout(rollout);
  if (target.ok()) {
    found.insert(*target);
  }
  // A kill of the wrong kind would look like a success, and stop nothing.
  if (found.empty() && toggles.is_null() && !flags.unkill) {
    return absl::InvalidArgumentError("the server has no policy, or cannot say now what " +
                                      flags.name + " is: add --kind experiment or --kind toggle");
  }
  const bool is_rollout = TextAt(rollout, "rollout.name") == flags.name;
  return is_rollout && found.empty() ? target.status() : absl::OkStatus();
}

absl::StatusOr<Target> FindTarget(const KillFlags& flags) {
  if (flags.kind == "rollout") {
    ASSIGN_OR_RETURN(const JsonValue rollout, CallServer(flags.server, "rollouts/" + flags.name));
    return TargetOfRollout(rollout);
  }
  if (!flags.kind.empty()) {
    return Target{flags.kind, flags.name};
  }
  std::set<Target> found;
  if (flags.unkill) {
    RETURN_IF_ERROR(FindInKillList(flags, found));
  }
  if (found.empty()) {
    RETURN_IF_ERROR(FindInPolicy(flags, found));
  }
  if (!GUARD("cli.one-target", found.size() <= 1)) {
    return absl::InvalidArgumentError(flags.name + " names several things: choose one with --kind");
  }
  return found.empty() ? Target{"experiment", flags.name} : *found.begin();
}

// Suggests an experiment or a toggle of the policy, unless `typed` is the name of one.
std::string SuggestKillTarget(const ServerFlags& server, const std::string& typed) {
  const JsonValue experiments = CallServer(server, "experiments").value_or(JsonValue());
  const JsonValue toggles = CallServer(server, "toggles").value_or(JsonValue());
  std::vector<std::string> names;
  for (const JsonArray* list : {&ListAt(experiments, ""), &ListAt(toggles, "toggles")}) {
    for (const JsonValue& entry : *list) {
      names.push_back(Printable(TextAt(entry, "name")));
    }
  }
  return std::ranges::count(names, typed) > 0 ? "" : DidYouMean(typed, names);
}

absl::Status Kill(const KillFlags& flags, Format format, std::ostream& out) {
  if (!policy::IsValidName(flags.name)) {
    return absl::InvalidArgumentError("the name must match ^[a-z0-9][a-z0-9._-]{0,62}$");
  }
  if (!flags.unkill && engine::Trim(flags.reason).empty()) {
    return absl::InvalidArgumentError("--reason is required for a kill");
  }
  ASSIGN_OR_RETURN(const Target target, FindTarget(flags));
  std::string body;
  JsonWriter(body).BeginObject().Key("reason").String(flags.reason).EndObject();
  const std::string path =
      absl::StrFormat("%ss/%s/%s", target.kind, target.name, flags.unkill ? "unkill" : "kill");
  const absl::StatusOr<JsonValue> sent = CallServer(flags.server, path, body);
  if (IsRefusalWith(sent.status(), 404)) {
    return absl::AbortedError(engine::MessageOf(sent.status()) +
                              SuggestKillTarget(flags.server, target.name));
  }
  ASSIGN_OR_RETURN(const JsonValue answer, sent);
  if (ValueAt(answer, "killed") != JsonValue(!flags.unkill)) {
    return absl::DataLossError("the server's answer does not confirm the change");
  }
  if (flags.unkill && !FlagAt(answer, "changed")) {
    if (const std::string advice = SuggestKillTarget(flags.server, target.name); !advice.empty()) {
      std::cerr << "warning: the policy has no " << target.name << advice << "\n";
    }
  }
  if (format == Format::kJson) {
    PrintJsonLine(answer, out);
    return absl::OkStatus();
  }
  const char* changed = flags.unkill ? "is no longer killed" : "is now killed";
  const char* unchanged = flags.unkill ? "was not killed" : "was already killed";
  out << absl::StrFormat("%s %s %s\n", target.kind, target.name,
                         FlagAt(answer, "changed") ? changed : unchanged);
  return absl::OkStatus();
}

absl::Status Kills(const ServerFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const JsonValue list, CallServer(flags, "killswitch"));
  if (!ValueAt(list, "killed").is_array()) {
    return absl::DataLossError("the server's answer is not a kill list");
  }
  TableRows rows = {{"KIND", "NAME", "BY", "AT", "REASON"}};
  for (const JsonValue& entry : ListAt(list, "killed")) {
    const Target target = TargetOfKill(entry);
    rows.push_back({target.kind, target.name, TextAt(entry, "by"), TextAt(entry, "at"),
                    TextAt(entry, "reason")});
  }
  if (format == Format::kJson) {
    PrintJsonLine(list, out);
  } else if (rows.size() == 1) {
    out << "nothing is killed\n";
  } else {
    PrintTable(std::move(rows), out);
  }
  return absl::OkStatus();
}

KillFlags& BindKill(Command& command) {
  auto& flags = BindRemote(command, Kill);
  command.Add("NAME", &flags.name, "its name in the policy", {.required = true});
  command.Add("--reason", &flags.reason, "the reason for the audit; a kill needs one");
  return flags;
}

KillFlags& BindKillOfAnyKind(Command& command) {
  KillFlags& flags = BindKill(command);
  command.Add("--kind", &flags.kind, "what NAME is; by default halo asks the server",
              {.choices = {"experiment", "toggle", "rollout"}});
  return flags;
}

}  // namespace

void AddToggleKill(Command& toggle) {
  Command& kill = toggle.AddCommand("kill", "turn a toggle off for everybody",
                                    "halo toggle kill github-mcp --reason 'it times out'");
  KillFlags& flags = BindKill(kill);
  flags.kind = "toggle";
  kill.Add("--unkill", &flags.unkill, "lift the kill instead");
}

void AddKillCommands(Command& halo) {
  Command& kill = halo.AddCommand("kill", "kill an experiment or a toggle",
                                  "halo kill new-checkout --reason 'too many errors'");
  kill.Add("--unkill", &BindKillOfAnyKind(kill).unkill, "lift the kill instead");
  BindKillOfAnyKind(halo.AddCommand("unkill", "lift a kill", "halo unkill new-checkout")).unkill =
      true;
  Command& kills = halo.AddCommand("kills", "list what is killed",
                                   "halo kills --server https://halo.example.com");
  AddServerFlags(kills, kills.Bind(Kills));
}

}  // namespace api::cli
