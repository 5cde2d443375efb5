#include "api/control/requests/rules.h"

#include "api/control/requests/items.h"
#include "api/control/requests/review.h"
#include "api/dispatch/route.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "projections/people/credentials.h"

namespace api {
namespace {

// Says whether another effect has opened the pull request.
bool IsPullRequestOfAnother(const projections::Effects& effects, const std::string& effect_id,
                            const std::string& url) {
  return !url.empty() && std::ranges::any_of(effects.NewestFirst(), [&](const auto* record) {
    return schemas::Text(record->url()) == url && schemas::Text(record->state()) == "done" &&
           schemas::Text(record->id()) != effect_id;
  });
}

absl::StatusOr<StepDecision> CountAttempt(const projections::Effects& effects,
                                          projections::RequestedEffect& effect,
                                          const engine::DecideContext& context) {
  ++effect.attempts;
  effect.ScheduleRetry(context.clock);
  return StepDecision{std::nullopt, {{effects.Draft(effect, context)}, {}}};
}

absl::StatusOr<StepDecision> RecordDecision(const EffectWork& work, const std::string& url,
                                            const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
  auto request = requests->Find(work.audit.target);
  if (auto refusal = RefuseDecision(request, work.audit.action, work.audit.actor)) {
    return StepDecision{std::move(refusal)};
  }
  request->status = work.audit.action == kApproveAction ? "approved" : "denied";
  request->decided_by = work.audit.action == kWithdrawAction ? request->user : work.audit.actor;
  request->decided_at = context.now;
  request->pr_url = url;
  request->note = work.note;
  StepDecision decision{JsonResponse(200, ""),
                        {{requests->Draft(*request, context.footprint)}, {}}};
  JsonWriter json(decision.response->body);
  WriteAccessRequest(*request, json);
  return decision;
}

// Returns the empty text if the effect may go on without its person.
absl::StatusOr<std::string> ObstacleToRetry(const policy::Policy& org, Provisioning provisioning,
                                            const projections::RequestedEffect& effect,
                                            const engine::DecideContext& context) {
  using projections::Credentials;
  const EffectWork work = EffectWork::FromJson(effect.work);
  ASSIGN_OR_RETURN(const auto* credentials, engine::ImageIn<Credentials>(context.view));
  const std::string key = projections::kRevokedSubject + CanonicalUser(work.audit.actor);
  context.footprint.Read(projections::FactOf(Credentials::kStream, key));
  const auto* revocation = credentials->FindLive(key, effect.created_at);
  if (!GUARD("effects.revoked",
             revocation == nullptr || revocation->at() < effect.created_at.micros)) {
    return "the person who asked for the pull request was revoked";
  }
  if (std::string freeze = FreezeOnWork(&org, work, context);
      !GUARD("freeze.ends-retries", freeze.empty())) {
    return freeze;
  }
  ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
  const auto request = requests->Find(effect.target);
  if (GUARD("effects.offered", !work.is_decision() || !request)) {
    return "";
  }
  ASSIGN_OR_RETURN(const bool is_admitted, provisioning.Admits(context, request->user));
  if (!is_admitted) {
    return "the requester is deactivated or not provisioned";
  }
  if (!org.self_service.enabled ||
      std::ranges::count(org.self_service.requestable, request->kind) == 0) {
    return "the policy no longer offers " + request->kind;
  }
  const auto edit = GrantingEdit(org, *request);
  if (!edit.ok()) {
    return engine::MessageOf(edit.status());
  }
  const bool is_same = std::ranges::any_of(work.edits, [&](const proposals::Edit& approved) {
    return approved.name == edit->name &&
           CanonicalJson(approved.value) == CanonicalJson(edit->value);
  });
  if (!is_same) {
    return "the catalog entry or the ring's profile has changed since the approval";
  }
  const governance::Quorum quorum = RequestReviewer(&org).BallotOf(*request).Count();
  return GUARD("quorum.ends-retries", quorum.is_met) ? ""
                                                     : "approvals are missing: " + quorum.summary;
}

// Abandons the other proposals for a field of `work` that were made until `asked_at`.
void AbandonSuperseded(const projections::Effects& effects, const EffectWork& work,
                       engine::Timestamp asked_at, const engine::DecideContext& context,
                       engine::Proposal& proposal) {
  const std::string subject = work.Subject();
  for (const schemas::Effect* record : effects.Pending()) {
    auto other = projections::RequestedEffect::From(*record);
    if (other.target == work.audit.target && other.subject != subject &&
        other.created_at <= asked_at && work.Overlaps(EffectWork::FromJson(other.work))) {
      other.state = "abandoned";
      other.last_error = "a later proposal changes the same field";
      proposal.records.push_back(effects.Draft(other, context));
    }
  }
}

// A deprovisioning does not wait for an attempt, whose pull request somebody must now close.
StepDecision NoteLatePullRequest(const projections::Effects& effects,
                                 projections::RequestedEffect effect, const std::string& url,
                                 const engine::DecideContext& context) {
  effect.url = url;
  return {ControlError(409, "the request has ended meanwhile; close the pull request " + url),
          {{effects.Draft(effect, context)}, {}}};
}

}  // namespace

std::optional<Response> RefuseDecision(const std::optional<projections::AccessRequest>& request,
                                       const std::string& action, const std::string& actor) {
  const bool withdraws = action == kWithdrawAction;
  const bool is_own = request && request->canonical_user == CanonicalUser(actor);
  if (!request || !GUARD("requests.withdraw-own", is_own || !withdraws)) {
    return ControlError(404, "request not found");
  }
  if (!GUARD("requests.decided-once", request->is_pending())) {
    return ControlError(409, "request is " + ShownRequestStatus(request->status, request->user,
                                                                request->decided_by));
  }
  if (GUARD_AGAINST("requests.not-own", is_own && !withdraws)) {
    return ControlError(403, "you cannot decide your own request");
  }
  return std::nullopt;
}

absl::StatusOr<StepDecision> BeginEffect(const EffectWork& work,
                                         projections::RequestedEffect& effect,
                                         const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* effects, engine::ImageIn<projections::Effects>(context.view));
  if (work.is_decision()) {
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
    context.footprint.Read(projections::FactOf(projections::Requests::kStream, work.audit.target));
    if (auto refusal = RefuseDecision(requests->Find(work.audit.target), work.audit.action,
                                      work.audit.actor)) {
      return StepDecision{std::move(refusal)};
    }
  }
  // The call may have waited for its turn at the clone since its handler looked.
  if (const std::string freeze = FreezeOnWork(nullptr, work, context); !freeze.empty()) {
    return StepDecision{ControlError(409, freeze)};
  }
  const projections::RequestedEffect fresh{.id = work.NewEffectId(),
                                           .kind = work.audit.action,
                                           .target = work.audit.target,
                                           .subject = work.Subject(),
                                           .created_at = context.clock};
  effect = effects->PendingFor(fresh.subject, context.footprint).value_or(fresh);
  if (const auto* earlier = effects->Lookup<projections::EffectTable>(effect.id)) {
    // The attempts of an abandoned approval count, because one may have opened the pull request.
    effect.attempts = earlier->table().attempts();
  }
  effect.work = work.ToJson();
  return CountAttempt(*effects, effect, context);
}

absl::StatusOr<StepDecision> BeginRetry(const policy::Policy& org, Provisioning provisioning,
                                        projections::RequestedEffect& effect,
                                        const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* effects, engine::ImageIn<projections::Effects>(context.view));
  const auto pending = effects->PendingFor(effect.subject, context.footprint);
  if (!pending || pending->retry_at > context.clock) {
    return StepDecision{NoContent()};
  }
  effect = *pending;
  ASSIGN_OR_RETURN(const std::string obstacle, ObstacleToRetry(org, provisioning, effect, context));
  if (!obstacle.empty()) {
    effect.last_error = obstacle;
  } else if (GUARD("effects.overdue", !effect.IsOverdue(context.clock))) {
    return CountAttempt(*effects, effect, context);
  }
  effect.state = "abandoned";
  return StepDecision{NoContent(), {{effects->Draft(effect, context)}, {}}};
}

absl::StatusOr<StepDecision> CompleteWork(const EffectWork& work, const std::string& effect_id,
                                          const std::string& url, bool is_retry,
                                          const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* effects, engine::ImageIn<projections::Effects>(context.view));
  const bool was_open = IsPullRequestOfAnother(*effects, effect_id, url);
  StepDecision decision{
      JsonResponse(200, CanonicalJson(JsonObject{{"prURL", url}, {"alreadyOpen", was_open}}))};
  if (work.is_decision()) {
    ASSIGN_OR_RETURN(decision, RecordDecision(work, url, context));
    const auto* ended = effects->Lookup<projections::EffectTable>(effect_id);
    if (decision.response->status == 409 && !was_open && ended != nullptr &&
        schemas::Text(ended->table().state()) == "abandoned") {
      return NoteLatePullRequest(*effects, projections::RequestedEffect::From(ended->table()), url,
                                 context);
    }
  }
  auto effect = effects->PendingFor(work.Subject(), context.footprint);
  if (const auto* own = effects->Lookup<projections::EffectTable>(effect_id);
      own != nullptr && !work.is_decision()) {
    const auto stored = projections::RequestedEffect::From(own->table());
    if (!effect && stored.state == "abandoned") {
      // Another replica superseded it during this attempt, but its pull request must be audited.
      effect = stored;
    } else if (GUARD_AGAINST("effects.superseded", effect)) {
      AbandonSuperseded(*effects, work, is_retry ? stored.created_at : context.clock, context,
                        decision.proposal);
    }
  }
  if (GUARD_AGAINST("effects.ended", effect)) {
    if (url.empty()) {
      effect->state = "abandoned";
      effect->last_error = "the request was decided without it; do not merge its branch";
    } else {
      effect->state = "done";
      effect->last_error.clear();
      effect->url = url;
      effect->done_at = context.clock;
      effect->retry_at = {};
    }
    // A pull request is listed and tended once, under the effect that opened it. An attempt that
    // ends without one has found the change in the policy.
    const bool is_needless = was_open || (url.empty() && !effect_id.empty());
    decision.proposal.records.push_back(is_needless
                                            ? effects->DraftErasure(*effect, context.footprint)
                                            : effects->Draft(*effect, context));
  }
  if (decision.response->status != 200 || decision.proposal.records.empty()) {
    return StepDecision{decision.response};
  }
  decision.proposal.audit = work.audit;
  decision.proposal.audit->details["prUrl"] = url;
  return decision;
}

absl::StatusOr<StepDecision> FailEffect(projections::RequestedEffect effect, bool erase,
                                        const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* effects, engine::ImageIn<projections::Effects>(context.view));
  StepDecision decision;
  const auto pending = effects->PendingFor(effect.subject, context.footprint);
  if (pending && pending->id == effect.id && pending->attempts == effect.attempts) {
    effect.ScheduleRetry(context.clock);
    decision.proposal.records = {erase ? effects->DraftErasure(effect, context.footprint)
                                       : effects->Draft(effect, context)};
  }
  return decision;
}

}  // namespace api
