#include "api/control/people/claims.h"

#include <algorithm>
#include <sstream>

#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

// Returns the texts of a claim that is one text or a list.
policy::Names TextsOfClaim(const JsonObject& claims, std::string_view name) {
  const JsonValue* claim = Present(claims, name);
  if (claim == nullptr) {
    return {};
  }
  return claim->is_string() ? policy::Names{std::string(ViewOf(*claim))} : NamesAt(*claim, "");
}

bool HasAnyOf(const JsonObject& claims, std::string_view name, const policy::Names& required) {
  const policy::Names given = TextsOfClaim(claims, name);
  return required.empty() || std::ranges::find_first_of(given, required) != given.end();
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

std::vector<std::string> GroupsInClaims(const JsonObject& claims,
                                        const policy::Identity& identity) {
  const JsonValue* claim = Present(claims, identity.groups_claim);
  if (claim == nullptr) {
    return {};
  }
  std::vector<std::string> groups =
      claim->is_string() ? CommaSeparated(std::string(ViewOf(*claim))) : NamesAt(*claim, "");
  // An entry that is not a text reads as empty, and must not match a blank entry of the policy.
  policy::NameSet seen;
  std::erase_if(groups, [&seen](const std::string& group) {
    return GUARD_AGAINST("login.blank-group", group.empty()) || !seen.insert(group).second;
  });
  return groups;
}

// `_claim_names` is OpenID Connect's list of claims that are to be fetched elsewhere. Entra ID
// puts `groups` there, or sends `hasgroups`, even if the application gets its groups as `roles`.
bool WithholdsGroups(const JsonObject& claims, const policy::Identity& identity) {
  if (!GroupsInClaims(claims, identity).empty()) {
    return false;
  }
  const JsonValue* has_groups = Present(claims, "hasgroups");
  if (has_groups != nullptr && (*has_groups == true || *has_groups == "true")) {
    return true;
  }
  const JsonValue* elsewhere = Present(claims, "_claim_names");
  return elsewhere != nullptr && (MapAt(*elsewhere, "").contains(identity.groups_claim) ||
                                  MapAt(*elsewhere, "").contains("groups"));
}

std::string UnmetRequirement(const JsonObject& claims, const policy::Policy& policy) {
  const JsonValue& root = policy.root.json;
  if (!GUARD("login.acr", HasAnyOf(claims, "acr", NamesAt(root, "identity.requireAcr")))) {
    return "the ID token's acr is not in identity.requireAcr";
  }
  if (!GUARD("login.amr", HasAnyOf(claims, "amr", NamesAt(root, "identity.requireAmr")))) {
    return "the ID token's amr has no method of identity.requireAmr";
  }
  return "";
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
