#include "api/people/claims.h"

#include <sstream>

#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

policy::NameSet GroupsNamedBy(const policy::Policy& policy) {
  policy::NameSet named;
  const auto add = [&named](const policy::NameSet& groups) {
    named.insert(groups.begin(), groups.end());
  };
  for (const auto& [role, groups] : policy.identity.roles) {
    add(groups);
  }
  for (const auto& [group, ring] : policy.index.ring_of_group) {
    named.insert(group);
  }
  for (const policy::Toggle& toggle : policy.toggles) {
    for (const policy::ToggleRule& rule : toggle.rules) {
      add(rule.groups);
    }
  }
  // Without these, a session would escape its unit's limits and could not delegate to an agent.
  for (const policy::Unit& unit : policy.units) {
    add(unit.groups);
  }
  for (const JsonValue& actor : policy::ListAt(policy.root.json, "agents.actors")) {
    add(policy::NameSetAt(actor, "groups"));
  }
  return named;
}

}  // namespace

absl::StatusOr<std::string> UserInClaims(const JsonObject& claims,
                                         const policy::Identity& identity) {
  std::string user = TextIn(claims, identity.user_claim);
  const std::string canonical = CanonicalUser(user);
  if (canonical.empty() || user.size() > 256) {
    return absl::PermissionDeniedError("the claim " + identity.user_claim +
                                       " is missing or over 256 bytes");
  }
  if (!GUARD("login.reserved",
             !canonical.starts_with("workload:") && !canonical.starts_with("agent:"))) {
    return absl::PermissionDeniedError("ids that start with workload: or agent: are reserved");
  }
  const JsonValue* verified = Present(claims, "email_verified");
  if (identity.user_claim == "email" &&
      !GUARD("login.verified", verified != nullptr && (*verified == true || *verified == "true"))) {
    return absl::PermissionDeniedError("the email address is not verified (email_verified)");
  }
  return user;
}

std::vector<std::string> GroupsInClaims(const JsonObject& claims, const policy::Policy& policy) {
  const JsonValue* claim = Present(claims, policy.identity.groups_claim);
  if (claim == nullptr) {
    return {};
  }
  std::vector<std::string> groups = claim->is_string() ? CommaSeparated(std::string(ViewOf(*claim)))
                                                       : policy::NamesAt(*claim, "");
  policy::NameSet unseen = GroupsNamedBy(policy);
  std::erase_if(groups, [&unseen](const std::string& group) { return unseen.erase(group) == 0; });
  return groups;
}

std::vector<std::string> CommaSeparated(const std::string& text) {
  std::vector<std::string> items;
  std::istringstream input(text);
  for (std::string item; std::getline(input, item, ',');) {
    if (!engine::Trim(item).empty()) {
      items.emplace_back(engine::Trim(item));
    }
  }
  return items;
}

}  // namespace api
