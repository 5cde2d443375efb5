#include "api/control/devices/enroll.h"

#include "api/common/json_fields.h"
#include "api/control/devices/agent_config.h"
#include "api/control/devices/launchers.h"
#include "api/identity/secrets.h"
#include "api/identity/user_id.h"
#include "api/identity/uuid.h"
#include "api/policy/assign.h"
#include "engine/base/guard.h"
#include "projections/devices/devices.h"
#include "projections/devices/enrollments.h"

namespace api {
namespace {

struct EnrollmentRequest {
  std::string token_hash;  // Empty if the body is bad or has no token.
  std::string os;
  bool is_without_agent = false;  // No halod is being installed, so no registry is needed.
};

EnrollmentRequest ReadEnrollment(const Request& request) {
  const auto body = JsonFields::OfBody(request.body(), 4096);
  const std::string token = body.Text("token");
  const std::string os = body.Text("os");
  const bool is_without_agent = body.Bool("withoutAgent");
  return {token.empty() || !body.fault().empty() ? "" : TokenHash(token), os, is_without_agent};
}

Response RefuseEnrollment() {
  return ControlError(401, "invalid, expired or already used token");
}

// The token is used up, so that it stays dead if the clock is set back.
Decision RefuseLateToken(const Fleet& fleet, engine::RecordDraft use) {
  Decision decision{RefuseEnrollment()};
  decision.proposal.records.push_back(std::move(use));
  decision.committed = [&fleet](engine::Tx) { fleet.limiter.Count("enroll", "expired"); };
  return decision;
}

absl::StatusOr<Decision> DecideEnrollment(const Fleet& fleet, const EnrollmentRequest& request,
                                          const Call& call, const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* tokens, engine::ImageIn<projections::Enrollments>(context.view));
  RETURN_IF_ERROR(engine::ImageIn<projections::Devices>(context.view).status());
  const projections::EnrollmentEntry* token = tokens->Unused(request.token_hash);
  if (token == nullptr) {
    return Decision{RefuseEnrollment()};
  }
  if (!GUARD("enroll.expiry", context.clock.micros < token->table().expires_at())) {
    return RefuseLateToken(fleet, DraftUse(*token, context.footprint));
  }
  const std::string secret = RandomToken();
  const std::string user = token->table().user()->str();
  std::vector<std::string> groups = projections::TextsOf(*token->table().groups());
  ASSIGN_OR_RETURN(const bool is_admitted, fleet.provisioning.Admits(context, user, &groups));
  if (!is_admitted) {
    return Decision{ControlError(401, kNotProvisioned)};
  }
  const projections::NewDevice device{
      .id = NewUuidV4(),
      .user = user,
      .canonical_user = CanonicalUser(user),
      .groups = groups,
      .token_hash = TokenHash(secret),
      .created_at = context.clock,
      .expires_at = {context.clock.micros + fleet.settings.device_ttl.count() / 1000}};
  const policy::Ring* ring = policy::RingOf(*call.policy.good, user, device.groups);
  if (ring == nullptr) {
    return Decision{ControlError(409, "no ring assigned")};
  }
  Decision decision;
  decision.response.content_type = "text/yaml; charset=utf-8";
  decision.response.body = AgentConfig(fleet.portal, {call.policy.good->org, request.os, device.id,
                                                      secret, context.clock, fleet.has_kill_key});
  decision.proposal.records = {DraftUse(*token, context.footprint),
                               DraftDevice(device, context.footprint)};
  decision.proposal.audit = {.actor = user,
                             .action = "device.enroll",
                             .target = device.id,
                             .details = {{"ring", ring->name}}};
  return decision;
}

}  // namespace

Gate::Verdict EnrollmentGate::Admit(Access /*access*/, Call& call) {
  if (ReadEnrollment(*call.request).token_hash.empty()) {
    return Denial{ControlError(400, "token required")};
  }
  return Passed::kIfStoreConfirms;
}

std::optional<Denial> EnrollmentGate::Confirm(Access /*access*/, Call& call,
                                              const ProvenView& view) {
  const auto tokens = view.Get<projections::Enrollments>();
  if (!tokens.ok()) {
    return Denial{StateUnavailable()};
  }
  const std::string hash = ReadEnrollment(*call.request).token_hash;
  if ((*tokens)->Unused(hash) != nullptr) {
    return std::nullopt;
  }
  if (projections::EnrollmentTable::ByToken::Find(**tokens, hash).empty()) {
    return limiter_.RefuseGuess(FailureClass::kDevice, "enroll", call, RefuseEnrollment());
  }
  // A token that was used is no guess.
  limiter_.Count("enroll", "invalid");
  return Denial{RefuseEnrollment()};
}

Prepared PrepareEnrollment(const Fleet& fleet, const Call& call) {
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const EnrollmentRequest request = ReadEnrollment(*call.request);
  // Another replica issued the token, and this one lacks the settings for the device's file.
  if (request.is_without_agent ? fleet.portal.base_url.empty()
                               : !MissingForLauncher(fleet.portal, "laptop").empty()) {
    return ControlError(500, "render failed");
  }
  return std::bind_front(DecideEnrollment, std::cref(fleet), request);
}

}  // namespace api
