#include "api/policy/teams.h"

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::policy {
namespace {

absl::StatusOr<Team> ParseTeam(const JsonValue& entry) {
  const JsonArray& groups = ListAt(entry, "groups");
  const auto is_blank = [](const JsonValue& group) { return TextAt(group, "").empty(); };
  if (groups.empty() || std::ranges::any_of(groups, is_blank)) {
    return absl::InvalidArgumentError("groups must be a list of names, as in [payments]");
  }
  if (const std::string role = TextAt(entry, "role");
      !GUARD("teams.role", role == "viewer" || role == "editor")) {
    return absl::InvalidArgumentError("role must be viewer or editor");
  }
  JsonObject members = entry.get_object();
  members.stable_erase("groups");
  ASSIGN_OR_RETURN(Grant grant, Grant::Parse(members));
  if (GUARD_AGAINST("teams.confined-viewer", grant.role == "viewer" && !grant.is_confined())) {
    return absl::InvalidArgumentError(
        "a viewer needs a tenant or kinds here; identity.roles.viewer reads everything");
  }
  return Team{NameSetAt(entry, "groups"), std::move(grant)};
}

}  // namespace

std::vector<Team> ReadTeams(const Document& root) {
  std::vector<Team> teams;
  for (const JsonValue& entry : ListAt(root.json, kTeamsPath)) {
    if (absl::StatusOr<Team> team = ParseTeam(entry); team.ok()) {
      teams.push_back(*std::move(team));
    }
  }
  return teams;
}

void CheckTeams(const Document& root, Findings& findings) {
  const JsonValue& teams = ValueAt(root.json, kTeamsPath);
  if (!teams.is_null() && !teams.is_array()) {
    findings.Error(root, kTeamsPath,
                   "teams must be a list, with `- ` before each entry; it grants nothing");
  }
  for (std::size_t i = 0; i < ListAt(teams, "").size(); ++i) {
    if (const absl::Status fault = ParseTeam(teams.at(i)).status(); !fault.ok()) {
      findings.Error(root, ElementPath(kTeamsPath, i),
                     engine::MessageOf(fault) + "; the entry grants nothing");
    }
  }
}

}  // namespace api::policy
