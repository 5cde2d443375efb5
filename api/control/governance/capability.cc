#include "api/control/governance/capability.h"

#include "api/common/json_fields.h"
#include "api/control/governance/advance.h"
#include "api/control/shared/documents.h"
#include "api/control/shared/versions.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"
#include "projections/documents.h"

namespace api {
namespace governance {
namespace {

constexpr char kGovernanceLease[] = "governance";
constexpr std::size_t kMaxGovernanceBodyBytes = 4096;

// Clients act on the answer, so it is proven or refused, never old.
ReadAnswer ShowFreezes(const Call& call, const ProvenView& view) {
  if (call.policy.good == nullptr && call.policy.is_configured) {
    return PolicyNotLoaded();
  }
  return [org = call.policy.good, view](const std::function<bool()>& /*gone*/) {
    const Incident incident = IncidentIn(*view.ptr());
    JsonObject rings;
    if (org != nullptr) {
      const auto section = policy::Governance::Of(*org);
      const engine::Timestamp now = engine::SystemClock().Now();
      auto target = policy::ChangeTarget::OfRings(*org, {});
      for (const policy::Ring& ring : org->rings) {
        target.rings = {ring.name};
        rings[ring.name] = FreezeStatus::Of(section, target, now, incident).ToJson();
      }
    }
    JsonObject answer{{"incident", nullptr}, {"rings", rings}};
    if (incident) {
      answer["incident"] = incident->ToJson();
    }
    return JsonResponse(200, CanonicalJson(answer));
  };
}

absl::StatusOr<StepDecision> DecideIncidentFreeze(const Call& call, bool is_frozen,
                                                  const std::string& reason,
                                                  const engine::DecideContext& context,
                                                  const engine::InTerm& term) {
  RETURN_IF_ERROR(engine::ImageIn<projections::Documents>(context.view).status());
  const Incident incident = IncidentIn(context);
  if (incident && NamesOtherVersion(*call.request, incident->since)) {
    return StepDecision{ControlError(
        412, "a newer freeze is in force, by " + incident->by + ": " + incident->reason)};
  }
  const bool changes = incident.has_value() != is_frozen;
  StepDecision decision{
      JsonResponse(200, CanonicalJson(JsonObject{{"frozen", is_frozen}, {"changed", changes}}))};
  if (changes) {
    // A recovery tells freezes apart by this time. That of the rows can stand still.
    const engine::Timestamp at = context.clock;
    const JsonObject body{
        {"by", call.caller.actor}, {"reason", reason}, {"at", engine::FormatTimestamp(at)}};
    ASSIGN_OR_RETURN(decision.proposal,
                     ProposeDocumentBody({kFreezeKind, policy::kIncidentFreeze},
                                         is_frozen ? CanonicalJson(body) : "", context, term));
    decision.proposal.audit = AuditDraftOf(call, is_frozen ? "freeze.on" : "freeze.off",
                                           policy::kIncidentFreeze, {{"reason", reason}});
    decision.proposal.handling.outlives_audit = is_frozen;
  }
  return decision;
}

Response SetIncidentFreeze(Store& store, const Call& call) {
  const auto body = JsonFields::OfBody(call.request->body(), kMaxGovernanceBodyBytes);
  const bool is_frozen = body.Bool("frozen");
  const std::string typed = body.Text("reason");
  const std::string reason(engine::Trim(typed, " \t\r\n"));
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (!GUARD("freeze.explicit", body.Has("frozen"))) {
    return ControlError(400, "frozen must be true or false");
  }
  if (CanonicalUser(reason).empty() || engine::CountCharacters(reason) > 500) {
    return ControlError(422, "reason is required (<=500 chars)");
  }
  return CommitUnderLease(
      store, kGovernanceLease, call,
      std::bind_front(DecideIncidentFreeze, std::cref(call), is_frozen, reason));
}

// Returns the answer of `then` for the rollout of the call's path.
Response WithRolloutOfPath(const Call& call,
                           const std::function<Response(const rollouts::Rollout&)>& then) {
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const auto rollout =
      rollouts::ReadRollout(*call.policy.good, std::string(call.request->PathParameter("name")));
  if (!rollout.ok()) {
    return absl::IsNotFound(rollout.status())
               ? ControlError(404, "rollout not found")
               : ControlError(409, engine::MessageOf(rollout.status()));
  }
  return then(*rollout);
}

ReadAnswer ShowRolloutApprovals(const Call& call, const ProvenView& view) {
  return [call, view](const std::function<bool()>& /*gone*/) {
    return WithRolloutOfPath(call, [&](const rollouts::Rollout& rollout) {
      const auto review = AdvanceReview::In(*view.ptr(), rollout, engine::SystemClock().Now());
      return review.status.ok() ? JsonResponse(200, CanonicalJson(review.ToJson(rollout)))
                                : StoreFailure(*call.request, review.status);
    });
  };
}

struct OfferedApproval {
  std::string ticket;
  std::string key;  // If it is set, the approver has looked at this change.
};

absl::StatusOr<StepDecision> DecideRolloutApproval(const Call& call,
                                                   const rollouts::Rollout& rollout,
                                                   const OfferedApproval& offered,
                                                   const engine::DecideContext& context,
                                                   const engine::InTerm& term) {
  if (rollout.has_ended()) {
    return StepDecision{ControlError(409, "rollout is " + rollout.status)};
  }
  AdvanceReview review = AdvanceReview::In(context.view, rollout, context.clock);
  RETURN_IF_ERROR(review.status);
  Ballot& ballot = review.ballot;
  if (auto refusal = ballot.RefuseApprover(call, "rollout.approve.denied", rollout.name)) {
    return *std::move(refusal);
  }
  if (const std::string why = ballot.RefuseTicket(offered.ticket);
      !offered.ticket.empty() && !why.empty()) {
    return StepDecision{ControlError(422, why)};
  }
  if (NamesOtherVersion(*call.request, ballot.key)) {
    return StepDecision{ControlError(412, "the next step was edited, or the rollout has moved")};
  }
  if (!GUARD("quorum.seen-key", offered.key.empty() || offered.key == ballot.key)) {
    return StepDecision{ControlError(409, "the rollout has changed; its key is now " + ballot.key)};
  }
  if (!ballot.Add(call.caller, offered.ticket, context.now)) {
    return StepDecision{ControlError(409, "you already approved this step")};
  }
  StepDecision decision{JsonResponse(200, CanonicalJson(review.ToJson(rollout)))};
  JsonObject body;
  body["approvals"] = ApprovalsJson(ballot.approvals);
  ASSIGN_OR_RETURN(decision.proposal, ProposeDocumentBody({kRolloutApprovalsKind, rollout.name},
                                                          CanonicalJson(body), context, term));
  const int next = rollout.live + 1;
  const std::string approved =
      next < rollout.step_count() ? TextAt(rollout.step(next), "name") : "(end)";
  decision.proposal.audit = AuditDraftOf(call, "rollout.approve", rollout.name,
                                         {{"step", approved},
                                          {"key", ballot.key},
                                          {"ticket", offered.ticket},
                                          {"groups", ballot.LastGroups()}});
  return decision;
}

Response ApproveRollout(Store& store, const Call& call) {
  const std::string_view text = call.request->body();
  const auto body = JsonFields::OfBody(text.empty() ? "{}" : text, kMaxGovernanceBodyBytes);
  body.RefuseUnknown({"ticket", "key"});
  const std::string typed = body.Text("ticket");
  const OfferedApproval offered{std::string(engine::Trim(typed, " \t\r\n")), body.Text("key")};
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (const std::string fault = FaultOfTicket(offered.ticket); !fault.empty()) {
    return ControlError(422, fault);
  }
  return WithRolloutOfPath(call, [&](const rollouts::Rollout& rollout) {
    return CommitUnderLease(
        store, kGovernanceLease, call,
        std::bind_front(DecideRolloutApproval, std::cref(call), std::cref(rollout), offered));
  });
}

}  // namespace
}  // namespace governance

void InstallGovernance(Host& host) {
  // Each route has its own pool, so that a freeze never waits in a queue of approvals.
  const auto pooled = [&host](Response (*handler)(Store&, const Call&)) {
    return Blocking{&host.Keep<Workers>(1, std::size_t{64}),
                    std::bind_front(handler, std::ref(host.store))};
  };
  host.routes.Add({
      {Method::kGet, "/api/v1/freeze", Access::kRead, ProvenRead{governance::ShowFreezes}},
      {Method::kPost, "/api/v1/freeze", Access::kAdmin, pooled(governance::SetIncidentFreeze)},
      {Method::kGet, "/api/v1/rollouts/{name}/approvals", Access::kRead,
       ProvenRead{governance::ShowRolloutApprovals}},
      {Method::kPost, "/api/v1/rollouts/{name}/approve", Access::kApprove,
       pooled(governance::ApproveRollout)},
  });
}

}  // namespace api
