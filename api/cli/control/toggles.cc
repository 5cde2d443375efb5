// `halo toggle`.

#include <algorithm>
#include <iostream>
#include <map>

#include "api/cli/control/local_policy.h"
#include "api/cli/control/policy_source.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/style.h"
#include "api/cli/core/terminal.h"
#include "api/common/quoting.h"
#include "api/common/typed_groups.h"
#include "api/policy/assign.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

struct ToggleEvalFlags : UserFlags {
  std::string ring;  // Empty: the user's own.
  policy::Names killed;
};

struct ToggleProposeFlags {
  ServerFlags server;
  std::string name;
  std::string default_state;  // `on`, `off` or empty.
  std::optional<double> percent;
  // The keys are members of the request's body. Empty values are not sent.
  std::map<std::string, std::string> texts;
  std::map<std::string, policy::Names> lists;
};

JsonObject SummaryOfToggle(const JsonValue& toggle, bool is_stale, const std::string& file) {
  return {{"name", TextAt(toggle, "name")},
          {"axis", TextAt(toggle, "axis")},
          {"owner", TextAt(toggle, "owner")},
          {"default", FlagAt(toggle, "default")},
          {"rules", ListAt(toggle, "rules").size()},
          {"expires", TextAt(toggle, "expires")},
          {"stale", is_stale},
          {"file", file}};
}

absl::StatusOr<JsonValue> SummarizeToggles(const SourceFlags& flags, bool only_stale) {
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags));
  JsonArray rows;
  const auto add = [&](const JsonValue& toggle, bool is_stale, const std::string& file) {
    if (is_stale || !only_stale) {
      rows.push_back(SummaryOfToggle(toggle, is_stale, file));
    }
  };
  if (is_remote) {
    ASSIGN_OR_RETURN(const JsonValue answer,
                     HavingMember("toggles", CallServer(flags.server, "toggles")));
    for (const JsonValue& toggle : ListAt(answer, "toggles")) {
      add(toggle, FlagAt(toggle, "stale"), TextAt(toggle, "file"));
    }
  } else {
    ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
    for (const policy::Toggle& toggle : loaded->toggles) {
      add(toggle.json, toggle.IsStale(engine::SystemClock().Now()), toggle.file);
    }
  }
  return JsonObject{{only_stale ? "stale" : "toggles", rows}};
}

void PrintToggles(const JsonValue& result, std::ostream& out) {
  PrintList(ListAt(result, "toggles"),
            {{"NAME", "name"},
             {"AXIS", "axis"},
             {"ON BY DEFAULT", "default"},
             {"RULES", "rules"},
             {"OWNER", "owner"},
             {"EXPIRES", "expires"},
             {"STALE", "stale"}},
            "no toggles", out);
}

void PrintStaleToggles(const JsonValue& result, std::ostream& out) {
  PrintList(ListAt(result, "stale"),
            {{"NAME", "name"}, {"EXPIRED", "expires"}, {"OWNER", "owner"}, {"FILE", "file"}},
            "no stale toggles", out);
}

void PrintToggleDecisions(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"user", "subject.id"}, {"groups", "subject.groups"}, {"ring", "subject.ring"}},
              out);
  out << (ListAt(result, "toggles").empty() ? "\nno toggles\n" : "\n");
  for (const JsonValue& toggle : ListAt(result, "toggles")) {
    const Tone off = FlagAt(toggle, "killed") ? Tone::kBad : Tone::kPlain;
    out << (FlagAt(toggle, "on") ? Toned(out, Tone::kGood, "on") + " " : Toned(out, off, "off"))
        << "  " << Cell(toggle, "name") << "\n";
    policy::Names lines = NamesAt(toggle, "trace");
    if (NumberAt(toggle, "rule") < 0 && !FlagAt(toggle, "killed")) {
      lines.push_back(TextAt(toggle, "why"));
    }
    if (const JsonValue& kill = ValueAt(toggle, "kill"); kill.is_object()) {
      lines.push_back("killed by " + Cell(kill, "by") + " at " + Cell(kill, "at") + ": " +
                      TextOr(kill, "reason", "no reason was given"));
    }
    for (const std::string& line : lines) {
      out << "       " << Printable(line) << "\n";
    }
  }
}

absl::Status ToggleList(const SourceFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SummarizeToggles(flags, /*only_stale=*/false), format, out, PrintToggles);
}

absl::Status ToggleStale(const SourceFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SummarizeToggles(flags, /*only_stale=*/true), format, out, PrintStaleToggles);
}

struct ToggleEvaluation {
  std::string ring;
  std::vector<std::pair<std::string, policy::ToggleDecision>> decisions;
  std::map<std::string, JsonValue> kills;  // A server gave these, by the name of the toggle.
};

absl::StatusOr<ToggleEvaluation> EvaluateTogglesOnServer(const ToggleEvalFlags& flags) {
  const std::string path = "toggles?" + QueryOfUser(flags) + "&ring=" + PercentEncode(flags.ring);
  ASSIGN_OR_RETURN(const JsonValue answer, HavingMember("preview", CallServer(flags.server, path)));
  ToggleEvaluation evaluation;
  evaluation.ring = TextAt(answer, "preview.subject.ring");
  for (const JsonValue& decided : ListAt(answer, "preview.decisions")) {
    auto& [name, decision] = evaluation.decisions.emplace_back();
    name = TextAt(decided, "name");
    decision.on = FlagAt(decided, "on");
    decision.rule = static_cast<int>(std::clamp(NumberAt(decided, "rule"), -1.0, 1e9));
    decision.killed = FlagAt(decided, "killed");
    decision.why = TextAt(decided, "why");
    decision.trace = NamesAt(decided, "trace");
  }
  for (const JsonValue& toggle : ListAt(answer, "toggles")) {
    if (const JsonValue& kill = ValueAt(toggle, "kill"); kill.is_object()) {
      evaluation.kills[TextAt(toggle, "name")] = kill;
    }
  }
  return evaluation;
}

// Only warns of a failure, because a check of a checkout must work offline and without a login.
std::map<std::string, JsonValue> FetchToggleKills(const ServerFlags& server) {
  const auto list = HavingMember("killed", CallServer(server, "killswitch"));
  if (!list.ok()) {
    std::cerr << "warning: cannot read the kills, so a killed toggle may show as on: "
              << Printable(engine::MessageOf(list.status()))
              << "; `--policy-dir .` reads only the files\n";
    return {};
  }
  constexpr std::string_view kPrefix = "toggle:";
  std::map<std::string, JsonValue> kills;
  for (const JsonValue& entry : ListAt(*list, "killed")) {
    if (const std::string name = TextAt(entry, "experiment"); name.starts_with(kPrefix)) {
      JsonObject kill = MapAt(entry, "");
      kill.erase("experiment");
      kill.erase("killed");
      kills[name.substr(kPrefix.size())] = std::move(kill);
    }
  }
  return kills;
}

absl::StatusOr<ToggleEvaluation> EvaluateTogglesInFiles(const ToggleEvalFlags& flags) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  if (!flags.ring.empty() && loaded->FindRing(flags.ring) == nullptr) {
    return absl::NotFoundError("the policy has no ring " + flags.ring);
  }
  const std::string_view user = engine::Trim(flags.user);
  const policy::Names groups = TypedGroups(flags.groups);
  const policy::Ring* own = policy::RingOf(*loaded, user, groups);
  ToggleEvaluation evaluation;
  evaluation.ring = flags.ring.empty() && own != nullptr ? own->name : flags.ring;
  for (const policy::Toggle& toggle : loaded->toggles) {
    evaluation.decisions.emplace_back(
        toggle.name, policy::DecideToggle(toggle, user, groups, evaluation.ring, /*killed=*/false));
  }
  // No file knows of a kill, and `on` would be wrong for a toggle that the user's server killed.
  if (!flags.has_directory && GUARD_AGAINST("cli.eval-asks-kills", HasServer(flags.server))) {
    evaluation.kills = FetchToggleKills(flags.server);
  }
  return evaluation;
}

absl::Status ToggleEval(const ToggleEvalFlags& flags, Format format, std::ostream& out) {
  const std::string user(engine::Trim(flags.user));
  if (user.empty()) {
    return absl::InvalidArgumentError("--user must not be empty");
  }
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags));
  ASSIGN_OR_RETURN(ToggleEvaluation evaluation,
                   is_remote ? EvaluateTogglesOnServer(flags) : EvaluateTogglesInFiles(flags));
  const policy::Names assumed = TrimmedEntries(flags.killed);
  policy::NameSet unknown(assumed.begin(), assumed.end());
  const std::string why_killed = policy::DecideToggle({}, user, {}, "", /*killed=*/true).why;
  JsonArray toggles;
  for (auto& [name, decision] : evaluation.decisions) {
    const auto kill = evaluation.kills.find(name);
    const bool is_assumed = unknown.erase(name) > 0;
    if ((is_assumed || kill != evaluation.kills.end()) && !decision.killed) {
      decision.on = false;
      decision.killed = true;
      decision.why = decision.trace.emplace_back(why_killed);
    }
    JsonObject row{{"name", name},          {"on", decision.on},
                   {"rule", decision.rule}, {"killed", decision.killed},
                   {"why", decision.why},   {"trace", JsonTexts(decision.trace)}};
    if (kill != evaluation.kills.end()) {
      row["kill"] = kill->second;
    }
    toggles.push_back(std::move(row));
  }
  if (!unknown.empty()) {
    return absl::NotFoundError("the policy has no toggle " + *unknown.begin());
  }
  const JsonObject subject{
      {"id", user}, {"groups", JsonTexts(TypedGroups(flags.groups))}, {"ring", evaluation.ring}};
  return PrintResult(JsonObject{{"subject", subject}, {"toggles", toggles}}, format, out,
                     PrintToggleDecisions);
}

absl::Status TogglePropose(const ToggleProposeFlags& flags, Format format, std::ostream& out) {
  JsonObject body;
  for (const auto& [member, text] : flags.texts) {
    if (!text.empty()) {
      body[member] = text;
    }
  }
  for (const auto& [member, entries] : flags.lists) {
    if (!entries.empty()) {
      body[member] =
          JsonTexts(member.ends_with("Groups") ? TypedGroups(entries) : TrimmedEntries(entries));
    }
  }
  if (!flags.default_state.empty()) {
    body["default"] = flags.default_state == "on";
  }
  if (flags.percent) {
    if (!(*flags.percent >= 0 && *flags.percent <= 100)) {
      return absl::InvalidArgumentError("--percent must be from 0 to 100");
    }
    body["percent"] = *flags.percent;
  }
  ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
  return PrintResult(
      HavingMember("prURL", CallPolicyWriter(flags.server, "toggles/" + name + "/propose", body)),
      format, out, PrintPullRequest);
}

void AddTogglePropose(Command& toggle) {
  Command& propose = toggle.AddCommand(
      "propose", "ask the server for a pull request that changes a toggle",
      "halo toggle propose github-mcp --rule pilot --percent 25 --reason 'the pilot went well'");
  auto& flags = BindRemote(propose, TogglePropose);
  propose.Add("NAME", &flags.name, "the toggle", {.required = true});
  propose.Add("--reason", &flags.texts["reason"], "the reason for the change", {.required = true});
  propose.Add("--default", &flags.default_state, "the state if no rule matches",
              {.choices = {"on", "off"}});
  propose.Add("--expires", &flags.texts["expires"], "the last day: YYYY-MM-DD");
  propose.Add("--rule", &flags.texts["rule"], "the rule's name, or its index from 0");
  propose.Add("--percent", &flags.percent, "the rule's share of users: 0 to 100",
              {.needs = "--rule"});
  for (const std::string list : {"Rings", "Groups", "Users"}) {
    const OptionRules rules{.delimiter = list == "Groups" ? '\0' : ',', .needs = "--rule"};
    const std::string noun = engine::LowerCase(list);
    propose.Add("--add-" + noun, &flags.lists["add" + list], noun + " to add: a,b", rules);
    propose.Add("--remove-" + noun, &flags.lists["remove" + list], noun + " to remove: a,b", rules);
  }
}

}  // namespace

void AddToggleCommands(Command& halo) {
  Command& toggle =
      halo.AddCommand("toggle", "list, evaluate, change or kill toggles", "halo toggle list");
  BindEither(
      toggle.AddCommand("list", "list the toggles", "halo toggle list --policy-dir ./policy"),
      ToggleList);
  BindEither(toggle.AddCommand("stale", "list the toggles that have expired", "halo toggle stale"),
             ToggleStale);
  Command& eval = toggle.AddCommand("eval", "explain each toggle's state for a user",
                                    "halo toggle eval --user alice@example.com --groups eng");
  auto& flags = BindEither(eval, ToggleEval);
  AddUserFlags(eval, flags);
  eval.Add("--ring", &flags.ring, "another ring than the user's own");
  eval.Add("--killed", &flags.killed, "toggles that count as killed: x,y", {.delimiter = ','});
  AddTogglePropose(toggle);
  AddToggleKill(toggle);
}

}  // namespace api::cli
