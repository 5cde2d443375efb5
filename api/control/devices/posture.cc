#include "api/control/devices/posture.h"

#include <absl/strings/str_format.h>

#include "api/identity/user_id.h"
#include "api/policy/assign.h"
#include "engine/base/guard.h"

namespace api {
namespace {

Posture UnknownPosture(const std::string& cause) {
  return {cause + ": posture unknown; retry shortly", false};
}

// Rounds to the minute: `46m0s`, `2h5m0s`.
std::string AgeText(std::chrono::microseconds age) {
  const auto minutes = std::chrono::round<std::chrono::minutes>(age).count();
  return minutes < 60 ? absl::StrFormat("%dm0s", minutes)
                      : absl::StrFormat("%dh%dm0s", minutes / 60, minutes % 60);
}

// Each function returns nothing if it would have to wait for the registry and may not.
struct PostureCheck {
  const Fleet& fleet;
  const Call& call;
  const FleetView& state;
  bool may_wait;
  engine::Timestamp now = engine::SystemClock().Now();

  std::optional<Posture> OfUser(const std::string& user) const {
    std::vector<const schemas::Device*> live = state.devices->OfUser(user);
    std::erase_if(live,
                  [this](const auto* device) { return !state.devices->IsLive(*device, now); });
    for (const schemas::Device* device : live) {
      std::optional<Posture> posture = OfDevice(*device);
      if (posture && GUARD("posture.every-device", posture->reason.empty())) {
        continue;
      }
      // A machine that was reinstalled and enrolled again has left its old record behind.
      if (posture && posture->is_known && live.size() > 1) {
        posture->reason +=
            "; if you no longer use this device, revoke it (halo devices revoke --mine " +
            device->id()->str() + ")";
      }
      return posture;
    }
    return Posture{live.empty() ? "no enrolled device for this user" : ""};
  }

  std::optional<Posture> OfDevice(const schemas::Device& device) const {
    const projections::HostEntry* host = state.reports->OfDevice(schemas::Text(device.id()));
    if (host == nullptr) {
      return Posture{"device " + device.id()->str() + " has never reported"};
    }
    const schemas::HostReport& report = host->table();
    const std::string name = "device " + report.hostname()->str();
    const std::chrono::microseconds age(now.micros - report.received_at());
    if (!GUARD("posture.age", age <= fleet.settings.posture_max_age)) {
      return Posture{name + " last reported " + AgeText(age) + " ago"};
    }
    if (report.drift()->size() > 0) {
      return Posture{name + " reported drift in " + report.drift()->Get(0)->str()};
    }
    return fleet.releases == nullptr ? Posture()
                                     : OfRelease(device, name, schemas::Text(report.digest()));
  }

  std::optional<Posture> OfRelease(const schemas::Device& device, const std::string& name,
                                   std::string_view digest) const {
    const policy::Policy* org = call.policy.good.get();
    if (org == nullptr) {
      return UnknownPosture("policy not loaded");
    }
    const policy::Ring* ring =
        policy::RingOf(*org, schemas::Text(device.user()), state.GroupsOf(device));
    if (ring == nullptr) {
      return Posture();
    }
    const std::optional<RingRelease> release =
        may_wait ? fleet.releases->Get(org->org, ring->name, call.request->deadline())
                 : fleet.releases->Peek(org->org, ring->name);
    if (!release) {
      return std::nullopt;
    }
    if (!GUARD("posture.registry", release->is_known)) {
      return UnknownPosture("release registry unavailable");
    }
    if (release->digests.empty() || std::ranges::count(release->digests, digest) > 0) {
      return Posture();
    }
    return Posture{absl::StrFormat("%s runs release %s, not ring %s's current release", name,
                                   digest, ring->name)};
  }
};

Response TellGateway(const Fleet& fleet, const Posture& posture) {
  fleet.gateways.CountLookup("posture", !posture.is_known        ? "unknown"
                                        : posture.reason.empty() ? "compliant"
                                                                 : "noncompliant");
  // Gateways let users pass after a long run of errors, so by default an outage is a verdict.
  if (!posture.is_known &&
      GUARD("posture.unknown-mode", fleet.settings.is_unknown_posture_unavailable)) {
    return ControlError(503, posture.reason).With("Retry-After", "1");
  }
  return JsonResponse(200, CanonicalJson(posture.ToJson()));
}

Response PostureWithoutStore(const Fleet& fleet) {
  return TellGateway(fleet, UnknownPosture("device registry unavailable"));
}

ReadAnswer ShowPosture(const Fleet& fleet, const Call& call, const ProvenView& view) {
  const std::string_view subject = QueryValue(*call.request, "subject").value_or("");
  if (subject.empty() || subject.size() > 256) {
    return ControlError(400, "subject required (at most 256 bytes)");
  }
  const absl::StatusOr<FleetView> state = FleetView::Of(view.ptr(), fleet.provisioning);
  if (!state.ok()) {
    return PostureWithoutStore(fleet);
  }
  return WithPosture(fleet, call, *state, CanonicalUser(subject),
                     std::bind_front(TellGateway, std::cref(fleet)));
}

}  // namespace

JsonObject Posture::ToJson() const {
  JsonObject json{{"compliant", reason.empty()}};
  if (!reason.empty()) {
    json["reason"] = reason;
  }
  return json;
}

ReadAnswer WithPosture(const Fleet& fleet, const Call& call, const FleetView& state,
                       const std::string& canonical_user,
                       const std::function<Response(const Posture&)>& show) {
  if (const auto posture = PeekPosture(fleet, call, state, canonical_user)) {
    return show(*posture);
  }
  return LongRead([&fleet, call, state, canonical_user, show](const auto& /*gone*/) {
    return show(PostureOfUser(fleet, call, state, canonical_user));
  });
}

std::optional<Posture> PeekPosture(const Fleet& fleet, const Call& call, const FleetView& state,
                                   const std::string& canonical_user) {
  return PostureCheck{fleet, call, state, false}.OfUser(canonical_user);
}

Posture PostureOfUser(const Fleet& fleet, const Call& call, const FleetView& state,
                      const std::string& canonical_user) {
  return *PostureCheck{fleet, call, state, true}.OfUser(canonical_user);
}

Posture PostureOfDevice(const Fleet& fleet, const Call& call, const FleetView& state,
                        const schemas::Device& device) {
  return *PostureCheck{fleet, call, state, true}.OfDevice(device);
}

Route PostureRoute(const Fleet& fleet) {
  constexpr char kPosturePath[] = "/api/v1/gateway/posture";
  if (!fleet.gateways.Opens("posture")) {
    return {Method::kGet, kPosturePath, Access::kPublic,
            Immediate{[](const Call&) { return ControlError(404, "posture not configured"); }}};
  }
  return {Method::kGet, kPosturePath, Access::kGateway,
          ProvenRead{.show = std::bind_front(ShowPosture, std::cref(fleet)),
                     .without_store = [&fleet] { return PostureWithoutStore(fleet); }},
          KnownParameters{.single = {"subject"}}};
}

}  // namespace api
