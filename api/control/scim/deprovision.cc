#include "api/control/scim/deprovision.h"

#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "projections/fleet/devices.h"
#include "projections/fleet/enrollments.h"
#include "projections/people/sessions.h"

namespace api {

absl::StatusOr<Deprovisioning> DraftDeprovisioning(const std::vector<std::string>& canonical_users,
                                                   const std::string& by,
                                                   const engine::DecideContext& context) {
  constexpr std::size_t kMaxRecords = 1000;
  Deprovisioning drafts;
  const auto has_room = [&drafts] {
    return drafts.is_complete = drafts.records.size() < kMaxRecords;
  };
  for (const std::string& user : canonical_users) {
    ASSIGN_OR_RETURN(const auto* sessions,
                     engine::ImageIn<projections::SessionRevocations>(context.view));
    ASSIGN_OR_RETURN(const auto* tokens, engine::ImageIn<projections::Enrollments>(context.view));
    ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(context.view));
    // The view lacks the tokens and devices that earlier commands of the batch have made.
    context.footprint.ReadPrefix(projections::FactOf(projections::Enrollments::kStream, ""));
    drafts.records.push_back(DraftSessionsEnd(*sessions, user, by, context));
    for (const projections::EnrollmentEntry* token : tokens->UnusedOfUsersLike(user)) {
      const std::string owner = CanonicalUser(schemas::Text(token->table().user()));
      if (!GUARD("scim.void-tokens", owner != user) && has_room()) {
        drafts.records.push_back(DraftUse(*token, context.footprint));
      }
    }
    for (const schemas::Device* device : devices->OfUser(user)) {
      const bool is_revoked = devices->IsRevoked(schemas::Text(device->id()));
      if (!GUARD("scim.revoke-devices", is_revoked) && has_room()) {
        drafts.records.push_back(
            ProposeRevocation(*devices, *device, by, context.footprint).records.at(0));
        ++drafts.devices;
      }
    }
  }
  return drafts;
}

}  // namespace api
