#include "api/control/scim/deprovision.h"

#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "projections/devices/devices.h"
#include "projections/devices/enrollments.h"
#include "projections/people/effects.h"
#include "projections/people/requests.h"
#include "projections/people/sessions.h"

namespace api {
namespace {

bool HasDeprovisioningRoom(Deprovisioning& drafts) {
  constexpr std::size_t kMaxRecords = 1000;
  drafts.is_complete = drafts.records.size() < kMaxRecords;
  return drafts.is_complete;
}

void DraftEndOfRequests(const std::string& user, const std::string& by,
                        const engine::DecideContext& context, Deprovisioning& drafts) {
  const auto requests = engine::ImageIn<projections::Requests>(context.view);
  const auto effects = engine::ImageIn<projections::Effects>(context.view);
  // Nothing is approved while these streams are damaged, and the user must still lose access.
  if (!requests.ok() || !effects.ok()) {
    return;
  }
  context.footprint.ReadPrefix(projections::FactOf(projections::Requests::kStream, ""));
  for (const schemas::AccessRequest* record : (*requests)->NewestFirst(user)) {
    auto request = projections::AccessRequest::From(*record);
    if (GUARD("scim.end-requests", !request.is_pending()) || !HasDeprovisioningRoom(drafts)) {
      continue;
    }
    request.status = "denied";
    request.decided_by = by;
    request.decided_at = context.now;
    request.note = "The identity provider deactivated, deleted or renamed the requester.";
    drafts.records.push_back((*requests)->Draft(request, context.footprint));
    ++drafts.requests;
    if (auto effect = (*effects)->PendingFor("request/" + request.id, context.footprint)) {
      effect->state = "abandoned";
      effect->last_error = "the requester was deprovisioned; do not merge its branch";
      drafts.records.push_back((*effects)->Draft(*effect, context));
    }
  }
}

}  // namespace

absl::StatusOr<Deprovisioning> DraftDeprovisioning(const std::vector<std::string>& canonical_users,
                                                   const std::string& by,
                                                   const engine::DecideContext& context) {
  Deprovisioning drafts;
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
      if (!GUARD("scim.void-tokens", owner != user) && HasDeprovisioningRoom(drafts)) {
        drafts.records.push_back(DraftUse(*token, context.footprint));
      }
    }
    for (const schemas::Device* device : devices->OfUser(user)) {
      const bool is_revoked = devices->IsRevoked(schemas::Text(device->id()));
      if (!GUARD("scim.revoke-devices", is_revoked) && HasDeprovisioningRoom(drafts)) {
        drafts.records.push_back(
            ProposeRevocation(*devices, *device, by, context.footprint).records.at(0));
        ++drafts.devices;
      }
    }
    DraftEndOfRequests(user, by, context, drafts);
  }
  return drafts;
}

}  // namespace api
