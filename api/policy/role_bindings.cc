#include "api/policy/role_bindings.h"

#include <algorithm>

#include "api/identity/user_id.h"
#include "api/policy/fields.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api::policy {
namespace {

bool IsMissingOrListOfNames(const JsonValue& value) {
  const auto is_name = [](const JsonValue& name) {
    return !engine::Trim(TextAt(name, "")).empty();
  };
  return value.is_null() || (value.is_array() && std::ranges::all_of(value.get_array(), is_name));
}

// Returns an empty text if the entry has no fault.
std::string FaultOfBinding(const Document& root, std::size_t index) {
  const JsonValue& entry = ListAt(root.json, kRoleBindingsPath)[index];
  if (root.commented_out.contains(ElementPath(kRoleBindingsPath, index) + ".scope")) {
    return "scope is commented out, so delete the line if the role should hold everywhere";
  }
  for (const auto& member : MapAt(entry, "")) {
    // An unknown key may be a misspelt scope.
    if (!GUARD("bindings.unscoped", IsOneOf(member.key(), "role, groups, users"))) {
      return member.key() == "scope"
                 ? "Halo cannot limit a role to a scope, so delete the entry, or delete its scope "
                   "to give the role everywhere"
                 : "unknown field " + Quoted(member.key()) + "; the fields are role, groups, users";
    }
  }
  if (std::ranges::count(kRoleNames, TextAt(entry, "role")) == 0) {
    return "role must be viewer, operator, approver, auditor or admin";
  }
  const JsonValue& groups = ValueAt(entry, "groups");
  const JsonValue& users = ValueAt(entry, "users");
  if (!IsMissingOrListOfNames(groups) || !IsMissingOrListOfNames(users) ||
      (IsEmptyValue(groups) && IsEmptyValue(users))) {
    return "groups or users must be a list of names, as in [platform]";
  }
  return "";
}

NameSet NamesBoundTo(const Document& root, std::string_view role, std::string_view list) {
  NameSet names;
  const JsonArray& entries = ListAt(root.json, kRoleBindingsPath);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (TextAt(entries[i], "role") == role && FaultOfBinding(root, i).empty()) {
      names.merge(NameSetAt(entries[i], list));
    }
  }
  return names;
}

}  // namespace

NameSet GroupsBoundTo(const Document& root, std::string_view role) {
  return NamesBoundTo(root, role, "groups");
}

NameSet UsersBoundTo(const Document& root, std::string_view role) {
  NameSet users;
  for (const std::string& user : NamesBoundTo(root, role, "users")) {
    users.insert(CanonicalUser(user));
  }
  users.erase("");  // CanonicalUser trims more kinds of blanks than the check does.
  return users;
}

void CheckRoleBindings(const Document& root, Findings& findings) {
  const JsonValue& entries = ValueAt(root.json, kRoleBindingsPath);
  if (!entries.is_null() && !entries.is_array()) {
    findings.Error(root, kRoleBindingsPath,
                   "roleBindings must be a list, with `- ` before each entry; it grants nothing");
  }
  for (std::size_t i = 0; i < ListAt(entries, "").size(); ++i) {
    if (const std::string fault = FaultOfBinding(root, i); !fault.empty()) {
      findings.Error(root, ElementPath(kRoleBindingsPath, i), fault + "; the entry grants nothing");
    }
  }
}

}  // namespace api::policy
