#include "api/policy/spellings.h"

#include <map>
#include <optional>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/policy/bounds.h"
#include "api/policy/messages.h"
#include "api/policy/role_bindings.h"
#include "api/policy/teams.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api::policy {
namespace {

// A list of users or of groups in a document.
struct PeopleList {
  const Document* document;
  std::string path;
  bool has_users;
  const JsonArray* names;

  // A faulty grant may list something that is no text.
  std::string_view NameAt(std::size_t index) const {
    const JsonValue& name = (*names)[index];
    return name.is_string() ? ViewOf(name) : "";
  }
};

std::vector<PeopleList> PeopleListsOf(const Policy& policy) {
  std::vector<PeopleList> lists;
  const auto add_record = [&lists](const Document& document, const JsonValue& record,
                                   const std::string& path) {
    lists.push_back({&document, path + ".users", true, &ListAt(record, "users")});
    lists.push_back({&document, path + ".groups", false, &ListAt(record, "groups")});
  };
  const auto add_records = [&add_record](const Document& document, const char* path) {
    std::size_t index = 0;
    for (const JsonValue& record : ListAt(document.json, path)) {
      add_record(document, record, ElementPath(path, index++));
    }
  };
  Names role_paths = {"identity.adminGroups"};
  for (const char* role : kRoleNames) {
    role_paths.push_back(MemberPath("identity.roles", role));
  }
  for (const std::string& path : role_paths) {
    lists.push_back({&policy.root, path, false, &ListAt(policy.root.json, path)});
  }
  // The users of a binding match in any case, so only its groups are listed.
  std::size_t position = 0;
  for (const JsonValue& binding : ListAt(policy.root.json, kRoleBindingsPath)) {
    lists.push_back({&policy.root, ElementPath(kRoleBindingsPath, position++) + ".groups", false,
                     &ListAt(binding, "groups")});
  }
  add_records(policy.root, kTeamsPath);
  add_records(policy.root, "workloads.rules");
  add_records(policy.root, "agents.actors");
  for (const Ring& ring : policy.rings) {
    add_record(ring, ValueAt(ring.json, "membership"), "membership");
  }
  for (const Unit& unit : policy.units) {
    add_record(unit, ValueAt(unit.json, "members"), "members");
  }
  for (const Toggle& toggle : policy.toggles) {
    add_records(toggle, "rules");
  }
  if (policy.gateway) {
    add_records(*policy.gateway, "budgets");
  }
  return lists;
}

// Adds every text within `value` whose key is `model`.
void CollectRoutedModels(const JsonValue& value, NameSet& models) {
  models.insert(TextAt(value, "model"));
  for (const auto& member : MapAt(value, "")) {
    CollectRoutedModels(member.value(), models);
  }
  for (const JsonValue& element : ListAt(value, "")) {
    CollectRoutedModels(element, models);
  }
}

// A model without a price counts against no budget in dollars.
void CheckPricedModels(const Policy& policy, Findings& findings) {
  const JsonObject& prices = MapAt(policy.gateway->json, "pricing");
  std::map<std::string, std::string> priced;
  for (const auto& price : prices) {
    priced.emplace(engine::LowerCase(price.key()), price.key());
  }
  NameSet models;
  for (const Document* document : DocumentsOf(policy)) {
    CollectRoutedModels(document->json, models);
  }
  for (const std::string& model : models) {
    const auto similar = priced.find(engine::LowerCase(model));
    if (similar != priced.end() && !prices.contains(model)) {
      findings.Warn(*policy.gateway, MemberPath("pricing", similar->second),
                    "this price does not apply to " + Quoted(model) + ", because case matters");
    }
  }
}

}  // namespace

void CheckSpellings(const Policy& policy, Findings& findings) {
  std::map<std::pair<bool, std::string>, std::pair<std::string_view, const Document*>> first;
  for (const PeopleList& list : PeopleListsOf(policy)) {
    // One warning for each list is enough to make the point.
    bool has_warned = false;
    for (std::size_t i = 0; i < list.names->size(); ++i) {
      const std::string_view name = list.NameAt(i);
      const std::string folded = engine::LowerCase(name);
      const auto& [other, document] =
          first.try_emplace({list.has_users, folded}, name, list.document).first->second;
      std::string message;
      if (GUARD_AGAINST("policy.two-spellings", other != name)) {
        message = absl::StrFormat("%s is written %s in %s; case matters, so one of them is wrong",
                                  Quoted(name), Quoted(other), document->file);
      } else if (list.has_users && name != folded && name.find('@') != std::string_view::npos) {
        message = Quoted(name) + " matches only a login with the same capitals";
      }
      if (!message.empty() && !std::exchange(has_warned, true)) {
        findings.Warn(*list.document, ElementPath(list.path, i), message);
      }
    }
  }
  if (policy.gateway) {
    CheckPricedModels(policy, findings);
  }
}

std::vector<Issue> NearMisses(const Policy& policy, std::string_view user, Groups groups) {
  using ByFoldedName = std::map<std::string, NameSet>;
  const ByFoldedName users = {{engine::LowerCase(user), {std::string(user)}}};
  ByFoldedName held;
  for (const std::string& group : groups) {
    held[engine::LowerCase(group)].insert(group);
  }
  std::vector<Issue> warnings;
  for (const PeopleList& list : PeopleListsOf(policy)) {
    const ByFoldedName& given = list.has_users ? users : held;
    std::optional<Issue> miss;
    bool matches = false;
    for (std::size_t i = 0; i < list.names->size() && !matches; ++i) {
      const std::string_view name = list.NameAt(i);
      if (const auto similar = given.find(engine::LowerCase(name)); similar != given.end()) {
        matches = similar->second.contains(name);
        miss = IssueIn(*list.document, /*is_error=*/false, ElementPath(list.path, i),
                       absl::StrFormat("%s does not match %s, because case matters", Quoted(name),
                                       Quoted(*similar->second.begin())));
      }
    }
    if (miss && !matches && warnings.size() < kMaxListedIssues) {
      warnings.push_back(*std::move(miss));
    }
  }
  return warnings;
}

}  // namespace api::policy
