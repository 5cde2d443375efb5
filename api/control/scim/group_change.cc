// The rules for changes of groups. Adding or removing members does not read the other members.

#include "api/control/scim/change.h"
#include "api/control/scim/group_name.h"
#include "engine/base/guard.h"

namespace api {
namespace {

constexpr std::size_t kMaxScimMembers = 20'000;

// The net effect of the operations on `members`.
struct MemberEdits {
  bool Apply(const ScimOperation& operation) {
    if (const std::string_view path = operation.attribute; path != "members") {
      if (operation.removes() && path.substr(0, path.find_first_of(" \t.[")) == "members") {
        input.Fail("invalidPath", R"(remove members by members or members[value eq "ID"])");
      }
      return false;
    }
    if (operation.filter) {
      // If a removal were ignored, its user would keep the group's rights.
      const ScimFilter filter = ScimFilter::Parse(*operation.filter).value_or(ScimFilter());
      if (filter.attribute != "value" || !operation.suffix.empty() || !operation.removes()) {
        input.Fail("invalidPath", R"(the only filter on members is [value eq "ID"] with remove)");
      }
      is_wanted[filter.value] = false;
      return true;
    }
    if (operation.kind == ScimOperation::Kind::kReplace ||
        (operation.removes() && operation.value == nullptr)) {
      drops_others = true;
      is_wanted.clear();
    }
    for (const JsonValue* item : input.Items(operation.value, "members")) {
      const std::string id = input.Text(input.Member(item, "value", "a member"), "members.value");
      if (id.empty()) {
        input.Fail("invalidValue", "a member needs a value");
        break;
      }
      is_wanted[id] = !operation.removes();
    }
    return true;
  }

  projections::MemberChanges ChangesOf(const projections::Directory& directory,
                                       const std::string& group) {
    if (drops_others) {
      for (const std::string_view id : directory.MembersOf(group)) {
        is_wanted.emplace(id, false);
      }
    }
    projections::MemberChanges changes;
    for (const auto& [id, wanted] : is_wanted) {
      if (wanted != directory.IsMember(group, id)) {
        (wanted ? changes.added : changes.removed).push_back(id);
      }
    }
    if (directory.CountMembers(group) + changes.added.size() >
        kMaxScimMembers + changes.removed.size()) {
      input.Fail("invalidValue", "a group has at most 20000 members");
    }
    return changes;
  }

  ScimInput& input;
  bool drops_others;
  std::map<std::string, bool> is_wanted = {};
};

// Returns sorted userNames. An id that no user has is a fault.
std::vector<std::string_view> NamesOfMembers(const ScimChange& change,
                                             const std::vector<std::string>& ids) {
  std::vector<std::string_view> names;
  for (const std::string& id : ids) {
    if (const auto* user = change.directory.FindUser(id)) {
      names.push_back(schemas::Text(user->name()));
    } else if (!GUARD("scim.member", false)) {
      change.input.Fail("invalidValue", "member " + id + " is not a provisioned user");
    }
  }
  std::sort(names.begin(), names.end());
  return names;
}

}  // namespace

std::optional<Response> ScimChange::DecideGroup() {
  using projections::DirectoryGroup;
  const auto* record = directory.FindGroup(request.PathParameter("id"));
  const DirectoryGroup before =
      record == nullptr ? DirectoryGroup() : DirectoryGroup::From(*record);
  const DirectoryGroup* old = record == nullptr ? nullptr : &before;
  context.footprint.Read(projections::GroupNameFact(before.canonical_name));
  context.footprint.ReadPrefix(projections::UserNameFact(""));
  if (std::optional<Response> refusal = CheckTarget(old)) {
    return refusal;
  }
  if (Is(Method::kDelete)) {
    drafts.RemoveGroup(before);
    outcome.target = before.name;
    outcome.details = {{"id", before.id},
                       {"members", std::to_string(directory.CountMembers(before.id))}};
    return std::nullopt;
  }
  DirectoryGroup group = Is(Method::kPatch) ? before : DirectoryGroup();
  MemberEdits edits{.input = input, .drops_others = Is(Method::kPut)};
  Edit(old, "displayName", group, std::bind_front(&MemberEdits::Apply, &edits));
  projections::MemberChanges changes = edits.ChangesOf(directory, group.id);
  AuditNames("added", NamesOfMembers(*this, changes.added));
  AuditNames("removed", NamesOfMembers(*this, changes.removed));
  if (input.refusal()) {
    return input.refusal();
  }
  group.canonical_name = CanonicalGroup(group.name);
  context.footprint.Read(projections::GroupNameFact(group.canonical_name));
  const auto* holder =
      directory.FindGroup(group.canonical_name, projections::DirectoryField::kCanonicalName);
  if (!GUARD("scim.unique-group", holder == nullptr || holder == record)) {
    return ScimError(409, "displayName is already provisioned", "uniqueness");
  }
  drafts.PutGroup(group, changes);
  if (old != nullptr && old->name != group.name) {
    outcome.details["previousDisplayName"] = old->name;
  }
  outcome.show = [group, changes = std::move(changes)](const ScimPresenter& presenter) {
    return presenter.Group(group, changes);
  };
  return std::nullopt;
}

}  // namespace api
