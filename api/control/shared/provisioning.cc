#include "api/control/shared/provisioning.h"

#include <algorithm>
#include <set>

#include "api/control/shared/erasures.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "projections/documents.h"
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

// A login or an enrollment may be older than a removal. The provider need not push all its groups,
// so those that the directory has never had stay.
void DropWithdrawnGroups(const projections::Directory& directory, std::string_view user_id,
                         std::vector<std::string>& groups) {
  using projections::DirectoryField;
  const std::vector<std::string> own = NamesAndIdsOfGroups(directory, user_id);
  std::erase_if(groups, [&](const std::string& group) {
    return !std::ranges::binary_search(own, group) &&
           (directory.FindGroup(group, DirectoryField::kName) != nullptr ||
            directory.FindGroup(group, DirectoryField::kExternalId) != nullptr ||
            directory.WasGroupDeleted(group));
  });
}

void CorrectGroupsOf(const schemas::DirectoryUser& user, const projections::Directory& directory,
                     bool is_authoritative, std::vector<std::string>& groups) {
  if (GUARD_AGAINST("directory.groups", is_authoritative)) {
    groups = NamesAndIdsOfGroups(directory, schemas::Text(user.id()));
  } else if (!GUARD("directory.withdrawn-groups", groups.empty())) {
    DropWithdrawnGroups(directory, schemas::Text(user.id()), groups);
  }
}

}  // namespace

engine::DocumentId AuthoritativeDocumentId() {
  return {"scim-mode", "authoritative"};
}

absl::StatusOr<bool> IsStoredAsAuthoritative(const engine::View& view) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  return documents->Find(AuthoritativeDocumentId()) != nullptr;
}

absl::StatusOr<bool> Provisioning::IsAuthoritative(const engine::View& view) const {
  if (!HasDirectory(view)) {
    return false;
  }
  return is_authoritative ? *is_authoritative : IsStoredAsAuthoritative(view);
}

bool Provisioning::HasDirectory(const engine::View& view) const {
  if (is_ignored || is_enabled) {
    return !is_ignored;
  }
  const engine::StreamView* stream = view.Find(projections::Directory::kStream);
  return stream != nullptr &&
         GUARD_AGAINST("directory.stored",
                       stream->position != engine::Position::kBeforeFirst || !stream->health.ok());
}

absl::Status Provisioning::CorrectGroups(const engine::View& view, std::string_view user,
                                         std::vector<std::string>& groups) const {
  ASSIGN_OR_RETURN(const bool decides, IsAuthoritative(view));
  if (decides) {
    groups.clear();
    return Admits(view, user, &groups).status();
  }
  if (!groups.empty() && HasDirectory(view)) {
    ASSIGN_OR_RETURN(const auto* directory, engine::ImageIn<projections::Directory>(view));
    if (const auto* known =
            directory->FindUser(CanonicalUser(user), projections::DirectoryField::kCanonicalName)) {
      CorrectGroupsOf(*known, *directory, decides, groups);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Provisioning::Admits(const engine::View& view, std::string_view user,
                                          std::vector<std::string>* groups) const {
  ASSIGN_OR_RETURN(const bool is_being_erased, IsBeingErased(view, user));
  if (GUARD_AGAINST("erasure.locks-out", is_being_erased)) {
    return false;
  }
  if (!HasDirectory(view)) {
    return true;
  }
  ASSIGN_OR_RETURN(const auto* directory, engine::ImageIn<projections::Directory>(view));
  ASSIGN_OR_RETURN(const bool decides, IsAuthoritative(view));
  const std::string name = CanonicalUser(user);
  const auto* known = directory->FindUser(name, projections::DirectoryField::kCanonicalName);
  if (known == nullptr) {
    const auto* renamed = directory->FormerHolderOf(name);
    return GUARD("directory.unknown", !decides) &&
           (renamed != nullptr ? GUARD("directory.former-name", renamed->active())
                               : GUARD("directory.deleted", !directory->WasUserDeleted(name)));
  }
  if (groups != nullptr) {
    CorrectGroupsOf(*known, *directory, decides, *groups);
  }
  return GUARD("directory.inactive", known->active());
}

absl::StatusOr<bool> Provisioning::Admits(const engine::DecideContext& context,
                                          std::string_view user,
                                          std::vector<std::string>* groups) const {
  context.footprint.Read(projections::UserNameFact(CanonicalUser(user)));
  if (groups != nullptr) {
    context.footprint.ReadPrefix(projections::GroupNameFact(""));
  }
  return Admits(context.view, user, groups);
}

}  // namespace api
