#include "api/control/shared/provisioning.h"

#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "projections/scim/directory.h"

namespace api {

absl::StatusOr<bool> Provisioning::Admits(const engine::View& view, std::string_view user,
                                          std::vector<std::string>* groups) const {
  if (!is_enabled) {
    return true;
  }
  ASSIGN_OR_RETURN(const auto* directory, engine::ImageIn<projections::Directory>(view));
  const auto* known =
      directory->FindUser(CanonicalUser(user), projections::DirectoryField::kCanonicalName);
  if (known == nullptr) {
    return GUARD("directory.unknown", !is_authoritative);
  }
  if (groups != nullptr && GUARD_AGAINST("directory.groups", is_authoritative)) {
    *groups = directory->GroupNamesOf(schemas::Text(known->id()));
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
