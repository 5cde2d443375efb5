#include "api/control/shared/provisioning.h"

#include <set>

#include "api/control/shared/erasures.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "projections/scim/directory.h"

namespace api {
namespace {

bool HasUuidForm(std::string_view text) {
  return text.size() == 36 && text[8] == '-' && text[13] == '-' && text[18] == '-' &&
         text[23] == '-';
}

// A policy names a group as tokens do, and some providers put ids into them.
std::vector<std::string> NamesAndIdsOfGroups(const projections::Directory& directory,
                                             std::string_view user_id) {
  using projections::DirectoryField;
  std::set<std::string> names;
  for (const schemas::DirectoryGroup* group : directory.GroupsOf(user_id)) {
    const std::string_view name = schemas::Text(group->name());
    const std::string_view id = schemas::Text(group->external_id());
    // A group that is named like another group's id must not get that group's rights.
    if (GUARD("directory.name-is-id",
              !HasUuidForm(name) ||
                  directory.FindGroup(name, DirectoryField::kExternalId) == nullptr)) {
      names.emplace(name);
    }
    // Some providers send a chosen name as the id, and that must not stand for another group.
    if (GUARD("directory.id-is-name",
              HasUuidForm(id) || directory.FindGroup(id, DirectoryField::kName) == nullptr)) {
      names.emplace(id);
    }
  }
  names.erase("");
  return {names.begin(), names.end()};
}

}  // namespace

absl::StatusOr<bool> Provisioning::Admits(const engine::View& view, std::string_view user,
                                          std::vector<std::string>* groups) const {
  ASSIGN_OR_RETURN(const bool is_being_erased, IsBeingErased(view, user));
  if (GUARD_AGAINST("erasure.locks-out", is_being_erased)) {
    return false;
  }
  if (!is_enabled) {
    return true;
  }
  ASSIGN_OR_RETURN(const auto* directory, engine::ImageIn<projections::Directory>(view));
  const std::string name = CanonicalUser(user);
  const auto* known = directory->FindUser(name, projections::DirectoryField::kCanonicalName);
  if (known == nullptr) {
    const auto* renamed = directory->FormerHolderOf(name);
    return GUARD("directory.unknown", !is_authoritative) &&
           GUARD("directory.former-name", renamed == nullptr || renamed->active());
  }
  if (groups != nullptr && GUARD_AGAINST("directory.groups", is_authoritative)) {
    *groups = NamesAndIdsOfGroups(*directory, schemas::Text(known->id()));
  }
  return GUARD("directory.inactive", known->active());
}

absl::StatusOr<bool> Provisioning::Admits(const engine::DecideContext& context,
                                          std::string_view user,
                                          std::vector<std::string>* groups) const {
  context.footprint.Read(projections::UserNameFact(CanonicalUser(user)));
  if (is_authoritative && groups != nullptr) {
    context.footprint.ReadPrefix(projections::GroupNameFact(""));
  }
  return Admits(context.view, user, groups);
}

}  // namespace api
