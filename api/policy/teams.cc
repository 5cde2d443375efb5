#include "api/policy/teams.h"

#include "api/policy/role_bindings.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::policy {
namespace {

absl::StatusOr<Team> ParseTeam(const Document& root, std::size_t index) {
  const JsonValue& entry = ListAt(root.json, kTeamsPath)[index];
  for (const std::string limit : {"tenant", "kinds"}) {
    if (root.commented_out.contains(MemberPath(ElementPath(kTeamsPath, index), limit))) {
      return absl::InvalidArgumentError(limit +
                                        " is commented out, so restore the line or delete it");
    }
  }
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
  for (std::size_t i = 0; i < ListAt(root.json, kTeamsPath).size(); ++i) {
    if (absl::StatusOr<Team> team = ParseTeam(root, i); team.ok()) {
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
    if (const absl::Status fault = ParseTeam(root, i).status(); !fault.ok()) {
      findings.Error(root, ElementPath(kTeamsPath, i),
                     engine::MessageOf(fault) + "; the entry grants nothing");
    }
  }
}

HoldersByRole ReadRoles(const Document& root) {
  HoldersByRole roles;
  for (const char* role : kRoleNames) {
    roles[role] = {GroupsBoundTo(root, role), UsersBoundTo(root, role)};
    roles[role].groups.merge(NameSetAt(root.json, MemberPath("identity.roles", role)));
  }
  roles["admin"].groups.merge(NameSetAt(root.json, "identity.adminGroups"));
  return roles;
}

std::size_t DropWithdrawnGrants(Identity& identity, const Document& newer_root) {
  std::size_t dropped = 0;
  const auto keep_only = [&dropped](const NameSet& still, NameSet& names) {
    dropped += std::erase_if(names, [&still](const std::string& name) {
      return !GUARD("policy.withdrawn-roles", still.contains(name));
    });
  };
  for (const auto& [role, holders] : ReadRoles(newer_root)) {
    keep_only(holders.groups, identity.roles[role].groups);
    keep_only(holders.users, identity.roles[role].users);
  }
  const std::vector<Team> newer_teams = ReadTeams(newer_root);
  for (Team& team : identity.teams) {
    dropped += std::erase_if(team.groups, [&](const std::string& group) {
      return std::ranges::none_of(newer_teams, [&](const Team& newer) {
        return newer.grant == team.grant && newer.groups.contains(group);
      });
    });
  }
  std::erase_if(identity.teams, [](const Team& team) { return team.groups.empty(); });
  return dropped;
}

}  // namespace api::policy
