#include "api/control/devices/device_gate.h"

#include "api/common/typed_token.h"
#include "api/identity/bearer.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// A host may have a copy of the server's file and send it as it stands, with quotes or a comment.
std::string FleetTokenHash(const Request& request) {
  const std::string_view sent = BearerToken(request.Header("Authorization").value_or(""));
  return TokenHash(BareToken(WithoutComment(sent)));
}

}  // namespace

// A valid token passes from a blocked address, so a neighbour cannot cut a device off from kills.
// But a weak fleet token could be guessed there, so it gets the answer of a wrong one.
Gate::Verdict DeviceGate::Admit(Access access, Call& call) {
  if (GUARD("device.fleet-token", access == Access::kFleetOrDevice) &&
      FleetTokenHash(*call.request) == fleet_token_hash_ &&
      GUARD("device.fleet-strength",
            is_fleet_token_strong_ || !limiter_.Blocks(FailureClass::kDevice, call))) {
    call.caller.actor = "fleet";
    return Passed::kYes;
  }
  return Passed::kIfStoreConfirms;
}

std::optional<Denial> DeviceGate::Confirm(Access /*access*/, Call& call, const ProvenView& view) {
  const auto devices = view.Get<projections::Devices>();
  if (!devices.ok()) {
    return Denial{StateUnavailable()};
  }
  const projections::DeviceEntry* entry = (*devices)->WithToken(BearerHash(*call.request));
  if (entry == nullptr) {
    return limiter_.RefuseGuess(FailureClass::kDevice, "device", call,
                                Unauthorized("unauthorized"));
  }
  const schemas::Device& device = entry->table();
  const engine::Timestamp now = engine::SystemClock().Now();
  const auto status = (*devices)->StatusOf(device, now);
  if (GUARD_AGAINST("device.revoked", status == projections::DeviceStatus::kRevoked)) {
    limiter_.Count("device", "revoked");
    return Denial{Unauthorized("unauthorized")};
  }
  if (GUARD_AGAINST("device.expired", status == projections::DeviceStatus::kExpired)) {
    limiter_.Count("device", "expired");
    return Denial{
        Unauthorized("device enrollment expired: re-enroll", "Bearer error=\"invalid_token\"")};
  }
  call.caller.actor = schemas::Text(device.user());
  call.caller.groups = projections::TextsOf(*device.groups());
  const auto is_admitted =
      provisioning_.Admits(*view.ptr(), call.caller.actor, &call.caller.groups);
  if (!is_admitted.ok()) {
    return Denial{StateUnavailable()};
  }
  if (!*is_admitted) {
    limiter_.Count("device", "deactivated");
    return Denial{Unauthorized(kNotProvisioned)};
  }
  call.caller.device = schemas::Text(device.id());
  sightings_.Note(*entry, now);
  return std::nullopt;
}

bool DeviceGate::StillAdmits(const Call& call, const ProvenView& view) const {
  const auto devices = view.Get<projections::Devices>();
  const auto* entry = devices.ok() ? (*devices)->Find(call.caller.device) : nullptr;
  return entry != nullptr && (*devices)->IsLive(entry->table(), engine::SystemClock().Now()) &&
         provisioning_.Admits(*view.ptr(), call.caller.actor).value_or(false);
}

}  // namespace api
