#include "api/control/devices/capability.h"

#include "api/common/typed_token.h"
#include "api/control/devices/device_gate.h"
#include "api/control/devices/enroll.h"
#include "api/control/devices/handlers.h"
#include "api/control/devices/posture.h"
#include "api/control/shared/parts.h"
#include "api/dispatch/listing.h"
#include "api/identity/secrets.h"
#include "engine/base/status_message.h"

namespace api {

Read FleetRead(const std::function<absl::StatusOr<Response>(const Call&, const FleetView&)>& show,
               Provisioning provisioning) {
  return {[show, provisioning](const Call& call, const LatestView& view) {
    return LongRead([show, provisioning, call, view](const auto& /*gone*/) {
      const absl::StatusOr<FleetView> state = FleetView::Of(view.ptr(), provisioning);
      absl::StatusOr<Response> response = state.ok() ? show(call, *state) : state.status();
      if (absl::IsInvalidArgument(response.status())) {
        return ControlError(400, engine::MessageOf(response.status()));
      }
      return response.ok() ? *std::move(response) : StoreFailure(*call.request, response.status());
    });
  }};
}

std::vector<Flag> FleetCapability::Flags() {
  const auto read_token = [this](const std::string& path) -> absl::Status {
    ASSIGN_OR_RETURN(const std::string token, ReadTokenFile(path));
    fleet_token_hash = TokenHash(token);
    is_fleet_token_strong = CheckTokenStrength(token).ok();
    return absl::OkStatus();
  };
  const auto set_posture_unknown = [this](const std::string& text) {
    is_unknown_posture_unavailable = text == "unavailable";
    return is_unknown_posture_unavailable || text == "noncompliant"
               ? absl::OkStatus()
               : absl::InvalidArgumentError("must be noncompliant or unavailable");
  };
  return {
      {{"fleet-token-file", "token-file", "halo.fleet_token_file", "FILE",
        "a token with which hosts that are not enrolled may report"},
       read_token},
      {{"device-ttl", "", "halo.device_ttl", "DURATION",
        "how long a newly enrolled device's token is valid (2160h)"},
       DurationIn(device_ttl)},
      {{"posture-max-age", "", "halo.posture_max_age", "DURATION",
        "a device whose last report is older is not compliant; at least 1m (45m)"},
       DurationIn(posture_max_age, "1m")},
      {{"posture-unknown", "", "halo.posture_unknown", "MODE",
        "how gateways learn of an unknown posture: noncompliant, or unavailable for 503 "
        "(noncompliant)"},
       set_posture_unknown},
      {{"gateway-trust-subject", "", "halo.gateway_trust_subject", "",
        "let a proxy name the user in X-Halo-Subject and X-Halo-Groups (false)"},
       SwitchTo(trusts_proxy_subject)},
  };
}

const Fleet& FleetCapability::Install(Host& host, const SharedParts& shared,
                                      ReleaseCache* releases) const {
  const Fleet& parts =
      host.Keep<Fleet>(Fleet{*this, host.store, shared.limiter, shared.gateways, shared.portal,
                             releases, shared.kill_key.has_value(), shared.provisioning});
  host.admission.AddGate(host.Keep<DeviceGate>(host.store, parts.limiter, parts.provisioning,
                                               fleet_token_hash, is_fleet_token_strong));
  host.admission.AddGate(host.Keep<EnrollmentGate>(parts.limiter));
  AddEnrollmentScripts(host, shared.portal);
  using std::bind_front;
  const auto fleet = std::cref(parts);
  host.routes.Add({
      {Method::kPost, "/api/v1/launch/{launcher}", Access::kSession,
       Mutate{.prepare = bind_front(PrepareLaunch, fleet), .answers_secret = true}},
      {Method::kPost, "/api/v1/me/enrollments", Access::kSession,
       Mutate{.prepare = bind_front(PrepareEnrollmentToken, fleet), .answers_secret = true}},
      {Method::kPost, "/api/v1/enroll", Access::kEnrollment,
       Mutate{.prepare = bind_front(PrepareEnrollment, fleet), .answers_secret = true}},
      {Method::kGet, "/api/v1/fleet/ring", Access::kDevice, Immediate{ShowRing}},
      {Method::kPost, "/api/v1/fleet/report", Access::kFleetOrDevice, Mutate{PrepareHostReport}},
      {Method::kGet, "/api/v1/fleet", Access::kRead, FleetRead(ShowFleet),
       Listing::Parameters({"ring", "harness", "version", "drift", "silent", "error"})},
      {Method::kGet, "/api/v1/devices", Access::kRead, FleetRead(ListDevices),
       Listing::Parameters({"state", "hostname"})},
      {Method::kGet, "/api/v1/devices/{id}", Access::kRead, Read{bind_front(ShowDevice, fleet)},
       KnownParameters{.single = {"posture"}}},
      {Method::kPost, "/api/v1/devices/{id}/revoke", Access::kAdmin,
       Mutate{bind_front(PrepareDeviceRevocation, /*is_own_only=*/false)}},
      {Method::kGet, "/api/v1/me/devices", Access::kSession,
       ProvenRead{bind_front(ListOwnDevices, fleet)}, KnownParameters{.single = {"posture"}}},
      {Method::kPost, "/api/v1/me/devices/{id}/revoke", Access::kSession,
       Mutate{bind_front(PrepareDeviceRevocation, /*is_own_only=*/true)}},
      PostureRoute(parts),
      DlpEventsRoute(host, shared.gateways),
  });
  return parts;
}

}  // namespace api
