#include "api/control/devices/handlers.h"
#include "api/control/devices/launchers.h"
#include "api/identity/secrets.h"
#include "api/policy/assign.h"
#include "projections/devices/enrollments.h"

namespace api {
namespace {

absl::StatusOr<Decision> IssueEnrollment(const Fleet& fleet, Launch launch, bool is_bare,
                                         const Call& call, const engine::DecideContext& context) {
  RETURN_IF_ERROR(engine::ImageIn<projections::Enrollments>(context.view).status());
  ASSIGN_OR_RETURN(const bool is_admitted, fleet.provisioning.Admits(context, launch.user));
  // A token must not outlive a deprovisioning that committed after the gate admitted the session.
  context.footprint.ReadPrefix(projections::FactOf(schemas::kSessionRevocationsStream, ""));
  const ProvenView locked(std::make_shared<engine::View>(context.view));
  if (call.gate != nullptr && !call.gate->StillAdmits(call, locked)) {
    return Decision{Unauthorized("login required")};
  }
  if (!is_admitted) {
    return Decision{ControlError(403, kNotProvisioned)};
  }
  launch.token = RandomToken();
  launch.expires_at = {context.clock.micros + launch.ttl_seconds * 1'000'000};
  JsonObject answer = LaunchAnswer(fleet.portal, "laptop", launch);
  if (is_bare) {
    answer.erase("bash");
    answer.erase("powershell");
  }
  Decision decision{JsonResponse(200, CanonicalJson(answer))};
  decision.proposal.records.push_back(
      projections::DraftEnrollment({RandomToken(12), launch.user, call.caller.groups,
                                    TokenHash(launch.token), launch.expires_at},
                                   context.footprint));
  return decision;
}

// A bare launch gives only the token, so it needs neither halod nor a registry.
Prepared PrepareLauncher(const Fleet& fleet, const Call& call, std::string_view launcher,
                         bool is_bare) {
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const policy::Policy& org = *call.policy.good;
  if (!org.self_service.enabled) {
    return ControlError(403, "self-service is disabled");
  }
  if (!IsLauncher(launcher) || std::ranges::count(org.self_service.launchers, launcher) == 0) {
    return is_bare ? ControlError(403, "the policy's selfService.launchers does not list laptop")
                   : ControlError(404, "launcher not available");
  }
  const policy::Ring* ring = policy::RingOf(org, call.caller.actor, call.caller.groups);
  if (ring == nullptr) {
    return ControlError(409, "you are not assigned to any ring");
  }
  if (is_bare && fleet.portal.base_url.empty()) {
    return ControlError(409, "enrollment needs baseURL in the file of --portal-config");
  }
  if (const std::string missing = MissingForLauncher(fleet.portal, launcher);
      !is_bare && !missing.empty()) {
    return ControlError(409, "launcher not configured: " + missing);
  }
  constexpr std::int64_t kSecondsOfAYear = 31'536'000;
  const Launch launch{
      .org = org.org,
      .ring = ring->name,
      .user = call.caller.actor,
      .gateway_url = org.gateway_url,
      .ttl_seconds = std::min(org.self_service.enrollment_ttl_seconds, kSecondsOfAYear)};
  if (launcher == "laptop") {
    return std::bind_front(IssueEnrollment, std::cref(fleet), launch, is_bare);
  }
  return JsonResponse(200, CanonicalJson(LaunchAnswer(fleet.portal, launcher, launch)));
}

}  // namespace

Prepared PrepareLaunch(const Fleet& fleet, const Call& call) {
  return PrepareLauncher(fleet, call, call.request->PathParameter("launcher"), /*is_bare=*/false);
}

Prepared PrepareEnrollmentToken(const Fleet& fleet, const Call& call) {
  return PrepareLauncher(fleet, call, "laptop", /*is_bare=*/true);
}

}  // namespace api
