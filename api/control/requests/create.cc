#include "api/access/gate.h"
#include "api/common/json_fields.h"
#include "api/control/requests/items.h"
#include "api/control/requests/review.h"
#include "api/control/requests/routes.h"
#include "api/control/shared/limiter.h"
#include "api/dispatch/commit.h"
#include "api/policy/assign.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"

namespace api {
namespace {

// An id is part of a branch's name and an argument of commands, so it has no punctuation.
std::string NewAccessRequestId() {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::string id(12, '0');
  for (char& digit : id) {
    digit = kDigits[engine::SystemRandom().Below(kDigits.size())];
  }
  return id;
}

absl::StatusOr<Decision> FileAccessRequest(projections::AccessRequest request,
                                           const RequestReviewer& reviewer, const Call& call,
                                           const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
  // A request must not outlive a deprovisioning that committed after the gate admitted the session.
  context.footprint.Read(
      projections::FactOf(schemas::kSessionRevocationsStream, request.canonical_user));
  if (call.gate != nullptr &&
      !call.gate->StillAdmits(call, ProvenView(std::make_shared<engine::View>(context.view)))) {
    return Decision{Unauthorized("login required")};
  }
  if (GUARD_AGAINST("requests.one-pending", requests->HasPendingLike(request, context.footprint))) {
    return Decision{ControlError(409, "you already have a pending request for this")};
  }
  // Halo keeps every request, so a user could fill the store by asking and withdrawing.
  constexpr std::size_t kMostRequestsADay = 100;
  const engine::Timestamp yesterday{context.now.micros - 86'400'000'000};
  if (!GUARD("requests.daily", requests->CountSince(request, yesterday) < kMostRequestsADay)) {
    return Decision{ControlError(429, "you have made 100 requests in the last 24 hours")};
  }
  request.created_at = context.now;
  Decision decision{JsonResponse(201, "")};
  decision.proposal = {{requests->Draft(request, context.footprint)},
                       AuditDraftOf(call, "request.create", request.id,
                                    {{"kind", request.kind},
                                     {"item", request.item},
                                     {"ticket", TextAt(ReviewOf(request), "ticket")}})};
  JsonWriter json(decision.response.body);
  WriteAccessRequest(request, json, &reviewer);
  return decision;
}

}  // namespace

Prepared PrepareAccessRequest(const Call& call) {
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const policy::Policy& org = *call.policy.good;
  if (!org.self_service.enabled) {
    return ControlError(403, "self-service is disabled");
  }
  const auto body =
      JsonFields::OfBody(call.request->body(), kMaxRequestBodyBytes, /*allow_nul=*/true);
  projections::AccessRequest request{.id = NewAccessRequestId(),
                                     .user = call.caller.actor,
                                     .canonical_user = CanonicalUser(call.caller.actor),
                                     .kind = body.Text("kind"),
                                     .item = body.Text("item"),
                                     .justification = TrimTyped(body.Text("justification"))};
  const std::string ticket = TrimTyped(body.Text("ticket"));
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (std::ranges::count(org.self_service.requestable, request.kind) == 0) {
    return ControlError(422, "kind " + policy::Quoted(request.kind) + " is not requestable");
  }
  if (!RequestableItems(org, request.kind).contains(request.item)) {
    return ControlError(422, "unknown item " + policy::Quoted(request.item));
  }
  if (request.justification.empty() || request.justification.size() > kMaxJustificationBytes) {
    return ControlError(422, "justification required (at most 1000 bytes)");
  }
  if (const policy::Ring* ring = policy::RingOf(org, call.caller.actor, call.caller.groups)) {
    request.ring = ring->name;
  }
  const RequestReviewer reviewer(&org);
  if (const std::string why = reviewer.Open(request, call.caller, ticket); !why.empty()) {
    return ControlError(422, why);
  }
  return std::bind_front(FileAccessRequest, request, reviewer);
}

}  // namespace api
