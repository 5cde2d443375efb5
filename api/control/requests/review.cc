#include "api/control/requests/review.h"

#include "api/common/stored_json.h"
#include "api/control/governance/freeze.h"
#include "api/control/requests/items.h"
#include "api/control/requests/rules.h"
#include "api/http/problem.h"
#include "api/identity/secrets.h"
#include "api/policy/assign.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

bool InheritsFromProfile(const policy::Policy& org, const std::string& name,
                         const std::string& ancestor) {
  const policy::Profile* profile = org.FindProfile(name);
  // A profile in a cycle does not resolve.
  while (profile != nullptr && profile->name != ancestor && profile->resolved.ok()) {
    profile = org.FindProfile(TextAt(profile->json, "extends"));
  }
  return profile != nullptr && profile->name == ancestor;
}

void AddRingsOnProfile(const policy::Policy& org, const std::string& profile,
                       policy::NameSet& rings) {
  for (const policy::Ring& ring : org.rings) {
    if (InheritsFromProfile(org, ring.profile, profile)) {
      rings.insert(ring.name);
    }
  }
  for (const policy::Experiment& experiment : org.experiments) {
    for (const policy::Variant& variant : experiment.variants) {
      if (InheritsFromProfile(org, variant.profile, profile)) {
        rings.insert(experiment.rings.begin(), experiment.rings.end());
      }
    }
  }
}

// A request without a stored target counts as one from every unit.
policy::ChangeTarget TargetOfRequest(const policy::Policy& org,
                                     const projections::AccessRequest& request,
                                     const JsonValue& review) {
  auto target = policy::ChangeTarget::OfRings(org, {request.ring});
  const policy::Ring* ring = org.FindRing(request.ring);
  if (request.kind == "mcp-server" && ring != nullptr) {
    AddRingsOnProfile(org, ring->profile, target.rings);
    return target;
  }
  if (GUARD_AGAINST("quorum.joined-ring", request.kind == "ring-opt-in")) {
    target.rings.insert(request.item);
  }
  if (ValueAt(review, "target").is_object()) {
    target.units = policy::NameSetAt(review, "target.units");
  }
  return target;
}

bool KeyCoversAnEdit(const projections::AccessRequest& request) {
  return request.kind == "mcp-server";
}

// The key covers the edit that the approval leads to, such as the catalog's entry and the profile.
std::string KeyOfRequest(const policy::Policy& org, const projections::AccessRequest& request) {
  std::string change = request.id;
  if (KeyCoversAnEdit(request)) {
    const auto edit = GrantingEdit(org, request);
    change += edit.ok() ? "/" + edit->name + "/" + CanonicalJson(edit->value) : "/";
  }
  return TokenHash(change).substr(0, 32);
}

}  // namespace

JsonValue ReviewOf(const projections::AccessRequest& request) {
  return request.review.empty() ? JsonValue() : ParseStoredJson(request.review);
}

RequestReviewer::RequestReviewer(const policy::Policy* org)
    : org_(org), section_(org == nullptr ? policy::Governance() : policy::Governance::Of(*org)) {}

std::string RequestReviewer::Open(projections::AccessRequest& request, const Caller& requester,
                                  const std::string& ticket) const {
  if (std::string fault = governance::FaultOfTicket(ticket); !fault.empty()) {
    return fault;
  }
  JsonObject review;
  if (!ticket.empty()) {
    review["ticket"] = ticket;
  }
  if (org_ != nullptr && !org_->units.empty()) {
    JsonObject& target = review["target"].emplace_object();
    target["rings"] = JsonTexts({request.ring});
    JsonArray& units = target["units"].emplace_array();
    for (const policy::Unit* unit = policy::UnitOf(*org_, requester.actor, requester.groups);
         unit != nullptr && units.size() < org_->units.size();
         unit = org_->FindUnit(unit->parent)) {
      units.emplace_back(unit->name);
    }
  }
  request.review = review.empty() ? "" : CanonicalJson(review);
  return BallotOf(request).RefuseTicket(ticket);
}

governance::Ballot RequestReviewer::BallotOf(const projections::AccessRequest& request) const {
  if (section_.rules.empty()) {
    return {};
  }
  const JsonValue review = ReviewOf(request);
  auto ballot = governance::Ballot::For(section_, TargetOfRequest(*org_, request, review));
  ballot.key = KeyOfRequest(*org_, request);
  ballot.requester = request.user;
  ballot.ticket = TextAt(review, "ticket");
  ballot.approvals = governance::ApprovalsIn(review);
  // Halos records no keys. Where the key is only the request's id, it is that of every approval.
  for (governance::Approval& approval : ballot.approvals) {
    approval.key = KeyCoversAnEdit(request) ? approval.key : ballot.key;
  }
  return ballot;
}

absl::StatusOr<StepDecision> RequestReviewer::Approve(const Call& call, const std::string& id,
                                                      bool stores_last, governance::Ballot& ballot,
                                                      const engine::DecideContext& context) const {
  ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
  context.footprint.Read(projections::FactOf(projections::Requests::kStream, id));
  const auto found = requests->Find(id);
  if (auto refusal = RefuseDecision(found, kApproveAction, call.caller.actor); refusal || !found) {
    return StepDecision{std::move(refusal)};
  }
  projections::AccessRequest request = *found;
  ballot = BallotOf(request);
  if (const std::string why = ballot.RefuseTicket(ballot.ticket); !why.empty()) {
    return StepDecision{ControlError(409, why + "; the requester must withdraw and ask again")};
  }
  if (auto refusal = ballot.RefuseApprover(call, "request.approval.denied", id)) {
    return *std::move(refusal);
  }
  const bool is_new = ballot.Add(call.caller, "", context.now);
  const governance::Quorum quorum = ballot.Count();
  const bool is_met = GUARD("quorum.holds-request", quorum.is_met);
  if (is_met && (!is_new || !stores_last)) {
    return StepDecision();
  }
  if (!is_new) {
    return StepDecision{ControlError(409, "you already approved this request; " + quorum.summary)};
  }
  JsonObject review = MapAt(ReviewOf(request), "");
  review["approvals"] = governance::ApprovalsJson(ballot.approvals);
  request.review = CanonicalJson(review);
  StepDecision decision;
  decision.proposal = {{requests->Draft(request, context.footprint)},
                       AuditDraftOf(call, "request.approval", id,
                                    {{"user", request.user},
                                     {"kind", request.kind},
                                     {"item", request.item},
                                     {"ticket", ballot.ticket},
                                     {"approvals", std::to_string(ballot.approvals.size())},
                                     {"groups", ballot.LastGroups()}})};
  if (!is_met) {
    JsonWriter json(decision.response.emplace(JsonResponse(202, "")).body);
    WriteAccessRequest(request, json, this);
  }
  return decision;
}

std::string FreezeOnWork(const policy::Policy* org, const EffectWork& work,
                         const engine::DecideContext& context) {
  const auto status = work.audit.details.find("status");
  if (work.audit.action != "experiment.status" || status == work.audit.details.end() ||
      GUARD_AGAINST("freeze.pause-passes", status->second == "paused")) {
    return "";
  }
  const policy::Policy none{};
  const policy::Policy& known = org == nullptr ? none : *org;
  return governance::FreezeStatus::Of(policy::Governance::Of(known),
                                      governance::TargetOfExperiment(known, work.audit.target),
                                      context.clock, governance::IncidentIn(context))
      .Explain();
}

}  // namespace api
