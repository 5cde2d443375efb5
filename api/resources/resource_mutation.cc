#include "api/resources/resource_mutation.h"

#include <utility>

#include "api/http/trace.h"
#include "api/resources/problems.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"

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

}  // namespace

absl::StatusOr<Decision> ResourceMutation::operator()(const Call& call,
                                                      const engine::DecideContext& context) const {
  ASSIGN_OR_RETURN(const auto* resources, engine::ImageIn<ResourcesImage>(context.view));
  ASSIGN_OR_RETURN(const auto* statuses, engine::ImageIn<StatusesImage>(context.view));
  const RuleContext rules{api.registry, *resources, *statuses, context.clock, context.footprint};
  Judged judged = std::visit([&](const auto& one) { return JudgeRequest(one, rules); }, request);
  projections::Judgement& judgement = judged.judgement;
  if (judgement.refusal) {
    return Decision{ProblemResponse(*call.request, ProblemOf(*judgement.refusal))};
  }
  Decision decision{JsonResponse(judged.status, std::move(judgement.document)),
                    std::move(judgement.proposal)};
  // A force-delete has no document, nor has a report that is dropped.
  if (decision.response.body.empty()) {
    decision.response.status = 204;
    decision.response.content_type.clear();
  } else {
    decision.key = judged.id;
    decision.versions = {{{ResourcesImage::kStream, judgement.unchanged_position},
                          {StatusesImage::kStream, judgement.unchanged_status}}};
  }
  decision.committed = [this, &call, judged = std::move(judged)](engine::Tx tx) {
    api.reconciliations->CountStarts(judged.judgement.reconciliations);
    LogFailedRules(judged.id, judged.judgement);
    if (std::holds_alternative<projections::ForceDeleteRequest>(request)) {
      engine::Log(engine::Severity::kInfo, "force-deleted",
                  {{"resource_id", judged.id},
                   {"request_id", call.request->id()},
                   {"trace_id", TraceIdOf(*call.request)},
                   {"tx", engine::Raw(tx)}});
    }
  };
  return decision;
}

}  // namespace api
