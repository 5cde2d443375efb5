#include "api/resources/resource_mutation.h"

#include <utility>

#include "api/dispatch/intent.h"
#include "api/http/trace.h"
#include "api/resources/problems.h"
#include "api/resources/spec_check.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "projections/recovery.h"

namespace api {
namespace {

using projections::ResourcesImage;
using projections::RuleContext;
using projections::StatusesImage;

struct Judged {
  projections::Judgement judgement;
  std::string id;
  int status;  // Of a response with a document.
};

Judged JudgeRequest(const projections::CreateRequest& request, const RuleContext& rules) {
  return {JudgeCreate(request, rules), request.id, 201};
}
Judged JudgeRequest(const projections::PatchRequest& request, const RuleContext& rules) {
  return {JudgePatch(request, rules), request.target.id, 200};
}
Judged JudgeRequest(const projections::DeleteRequest& request, const RuleContext& rules) {
  return {JudgeDelete(request, rules), request.target.id, 202};
}
Judged JudgeRequest(const projections::ForceDeleteRequest& request, const RuleContext& rules) {
  return {JudgeForceDelete(request, rules), request.target.id, 204};
}
Judged JudgeRequest(const projections::ReportRequest& request, const RuleContext& rules) {
  return {JudgeReport(request, rules), request.target.id, 201};
}
Judged JudgeRequest(const projections::RevertRequest& request, const RuleContext& rules) {
  return {JudgeRevert(request, rules), request.target.id, 200};
}

// After so many tries, a write is validated in its commit, where no other write can overtake it.
constexpr int kRetriesBeforeCommit = 2;

// Returns the target if it is not as the validation has assumed, or else null.
const projections::ResourceEntry* FindChangedTarget(const ResourceMutation& mutation,
                                                    const Kinds& kinds, const RuleContext& rules) {
  if (GUARD("spec.assumed", !mutation.assumed_spec) && !mutation.assumed_version) {
    return nullptr;
  }
  const auto* patch = std::get_if<projections::PatchRequest>(&mutation.request);
  const projections::Target& target =
      patch != nullptr ? patch->target
                       : std::get<projections::RevertRequest>(mutation.request).target;
  const auto* entry = FindTarget(target, rules.registry, rules.image, &rules.footprint).entry;
  if (entry != nullptr && mutation.assumed_version) {
    return mutation.assumed_version == projections::ResourceVersion::Of(*entry) ? nullptr : entry;
  }
  const bool is_as_assumed = entry == nullptr || kinds.schemas.Find(entry->kind()) == nullptr ||
                             SpecOf(entry) == mutation.assumed_spec;
  return is_as_assumed ? nullptr : entry;
}

// Counts the active resources below an owner that `tenant` does not see.
std::size_t CountHiddenBelow(std::string_view owner_id, const ResourcesImage& image,
                             const projections::TenantScope& tenant) {
  std::size_t count = 0;
  for (const projections::ResourceEntry* child : image.Children(owner_id)) {
    if (!child->is_deleting()) {
      count += (tenant.Sees(*child) ? 0 : 1) + CountHiddenBelow(child->id(), image, tenant);
    }
  }
  return count;
}

}  // namespace

std::string WhyKindIsForeign(const ResourceApi& api, const RuleContext& rules,
                             std::string_view id) {
  const projections::ResourceEntry* entry = rules.image.Find(id);
  if (entry == nullptr || rules.registry.FindKind(entry->kind()) != nullptr) {
    return "";
  }
  const auto peers = api.catalog.peers();
  const bool is_gone_everywhere = !peers->differing.contains(entry->kind()) &&
                                  entry->created_micros() < peers->complete_at.micros;
  return GUARD("kinds.foreign", is_gone_everywhere)
             ? ""
             : "this replica's configuration lacks the kind " + std::string(entry->kind()) +
                   ", which another replica may have";
}

absl::StatusOr<Decision> ResourceMutation::operator()(const Call& call,
                                                      const engine::DecideContext& context) const {
  ASSIGN_OR_RETURN(const RuleContext rules, RulesOf(*call.kinds, call.reason, context, api.cap));
  if (const projections::ResourceEntry* changed = FindChangedTarget(*this, *call.kinds, rules)) {
    if (GUARD("spec.validates-in-commit", call.retries < kRetriesBeforeCommit)) {
      return PrepareAgainError();
    }
    Prepared again = validate_again(call, *changed);
    auto* refusal = std::get_if<Response>(&again);
    return refusal != nullptr ? Decision{std::move(*refusal)}
                              : std::get<Mutation>(again)(call, context);
  }
  Judged judged = std::visit([&](const auto& one) { return JudgeRequest(one, rules); }, request);
  if (const std::string why =
          judged.judgement.refusal ? "" : WhyKindIsForeign(api, rules, judged.id);
      !why.empty()) {
    Problem problem = ProblemWith(ProblemCode::kUnavailable, why);
    problem.outcome = Outcome::kNone;
    return Decision{ProblemResponse(*call.request, problem).With("Retry-After", "1")};
  }
  Decision decision = DecisionOf(api, call, std::move(judged.judgement), judged.id, judged.status);
  decision.proposal.shares_commit = true;
  if (std::holds_alternative<projections::DeleteRequest>(request) && IsDryRun(*call.request) &&
      decision.response.status == judged.status) {
    const std::size_t hidden = CountHiddenBelow(judged.id, rules.image, call.caller.tenant);
    decision.response.With("X-Halo-Hidden-Children", std::to_string(hidden));
  }
  if (std::holds_alternative<projections::ForceDeleteRequest>(request)) {
    decision.committed = [&call, id = judged.id, count = decision.committed](engine::Tx tx) {
      count(tx);
      engine::Log(engine::Severity::kInfo, "force-deleted",
                  {{"resource_id", id},
                   {"request_id", call.request->id()},
                   {"trace_id", TraceIdOf(*call.request)},
                   {"tx", engine::Raw(tx)}});
    };
  }
  return decision;
}

absl::StatusOr<RuleContext> RulesOf(const Kinds& kinds, std::string_view reason,
                                    const engine::DecideContext& context,
                                    const projections::TenantCap* cap) {
  ASSIGN_OR_RETURN(const auto* resources, engine::ImageIn<ResourcesImage>(context.view));
  ASSIGN_OR_RETURN(const auto* statuses, engine::ImageIn<StatusesImage>(context.view));
  RETURN_IF_ERROR(kinds.CheckCurrent(context));
  const auto* recovery = engine::ImageIn<projections::Recovery>(context.view).value_or(nullptr);
  return RuleContext{kinds.registry,    *resources, *statuses, context.clock,
                     context.footprint, reason,     recovery,  cap};
}

Decision DecisionOf(const ResourceApi& api, const Call& call, projections::Judgement judgement,
                    const std::string& id, int status) {
  if (judgement.refusal) {
    return Decision{ProblemResponse(*call.request, ProblemOf(*judgement.refusal))};
  }
  Decision decision{JsonResponse(status, std::exchange(judgement.document, {})),
                    std::exchange(judgement.proposal, {})};
  // A force-delete has no document, nor has a report that is dropped.
  if (decision.response.body.empty()) {
    decision.response.status = 204;
    decision.response.content_type.clear();
  } else {
    decision.key = id;
    const projections::ResourceVersion& version = judgement.unchanged_version;
    decision.versions = {{{ResourcesImage::kStream, version.position, version.digest},
                          {StatusesImage::kStream, judgement.unchanged_status}}};
  }
  decision.committed = [reconciliations = api.reconciliations, id,
                        judgement = std::move(judgement)](engine::Tx /*tx*/) {
    reconciliations->CountStarts(judgement.reconciliations);
    reconciliations->NoteFailedRules(id, judgement);
  };
  return decision;
}

Mutation RefuseInTurn(Problem problem) {
  return [problem = std::move(problem)](const Call& call, const engine::DecideContext&) {
    return Decision{ProblemResponse(*call.request, problem)};
  };
}

Prepared PreparedOf(const Call& call, absl::StatusOr<Mutation> mutation) {
  if (!mutation.ok()) {
    return StoreFailure(*call.request, mutation.status(), Outcome::kNone);
  }
  return *std::move(mutation);
}

}  // namespace api
