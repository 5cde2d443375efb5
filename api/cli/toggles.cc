// `halo toggle`.

#include <algorithm>

#include "api/cli/document_commands.h"
#include "api/cli/local_policy.h"
#include "api/cli/report.h"
#include "api/cli/terminal.h"
#include "api/policy/assign.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

absl::StatusOr<JsonValue> SummarizeToggles(const std::string& directory, bool only_stale) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(directory));
  JsonArray rows;
  for (const policy::Toggle& toggle : loaded->toggles) {
    const bool is_stale = toggle.IsStale(engine::SystemClock().Now());
    if (is_stale || !only_stale) {
      rows.push_back(JsonObject{{"name", toggle.name},
                                {"axis", TextAt(toggle.json, "axis")},
                                {"owner", TextAt(toggle.json, "owner")},
                                {"default", toggle.is_on_by_default},
                                {"rules", toggle.rules.size()},
                                {"expires", TextAt(toggle.json, "expires")},
                                {"stale", is_stale},
                                {"file", toggle.file}});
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
    out << (FlagAt(toggle, "on") ? "on   " : "off  ") << Cell(toggle, "name") << "\n";
    policy::Names lines = NamesAt(toggle, "trace");
    if (NumberAt(toggle, "rule") < 0 && !FlagAt(toggle, "killed")) {
      lines.push_back(TextAt(toggle, "why"));
    }
    for (const std::string& line : lines) {
      out << "       " << Printable(line) << "\n";
    }
  }
}

}  // namespace

absl::Status ToggleList(const PolicyFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SummarizeToggles(flags.directory, /*only_stale=*/false), format, out,
                     PrintToggles);
}

absl::Status ToggleStale(const PolicyFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SummarizeToggles(flags.directory, /*only_stale=*/true), format, out,
                     PrintStaleToggles);
}

absl::Status ToggleEval(const ToggleEvalFlags& flags, Format format, std::ostream& out) {
  const std::string user(engine::Trim(flags.user));
  if (user.empty()) {
    return absl::InvalidArgumentError("--user must not be empty");
  }
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  if (!flags.ring.empty() && loaded->FindRing(flags.ring) == nullptr) {
    return absl::NotFoundError("the policy has no ring " + flags.ring);
  }
  policy::NameSet killed;
  for (const std::string& name : TrimmedEntries(flags.killed)) {
    if (loaded->FindToggle(name) == nullptr) {
      return absl::NotFoundError("the policy has no toggle " + name);
    }
    killed.insert(name);
  }
  const policy::Names groups = TrimmedEntries(flags.groups);
  const policy::Ring* own = policy::RingOf(*loaded, user, groups);
  const std::string& ring = flags.ring.empty() && own != nullptr ? own->name : flags.ring;
  JsonArray toggles;
  for (const policy::Toggle& toggle : loaded->toggles) {
    const auto decision =
        policy::DecideToggle(toggle, user, groups, ring, killed.contains(toggle.name));
    toggles.push_back(JsonObject{{"name", toggle.name},
                                 {"on", decision.on},
                                 {"rule", decision.rule},
                                 {"killed", decision.killed},
                                 {"why", decision.why},
                                 {"trace", JsonTexts(decision.trace)}});
  }
  const JsonObject subject{{"id", user}, {"groups", JsonTexts(groups)}, {"ring", ring}};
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
      body[member] = JsonTexts(TrimmedEntries(entries));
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

}  // namespace api::cli
