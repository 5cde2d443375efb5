#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/dispatch/admission.h"
#include "api/dispatch/authorization.h"
#include "api/dispatch/intent.h"
#include "api/http/id_random.h"
#include "api/http/trace.h"
#include "api/resources/bodies.h"
#include "api/resources/problems.h"
#include "api/resources/report_body.h"
#include "api/resources/resource_mutation.h"
#include "api/resources/routes.h"
#include "api/resources/spec_check.h"
#include "engine/base/clock.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"

namespace api {
namespace {

// The rule asks for it under the journal's lock. By then the work has been done, for the kind that
// the resource has in the newest view: a resource keeps its kind.
std::function<std::optional<projections::Refusal>(std::string_view)> CheckLater(
    const ResourceApi& api, std::string_view id, JsonValue spec) {
  const auto check = std::make_shared<LateSpecCheck>(api.schemas, std::move(spec));
  const engine::ViewPtr view = api.store.main().Last();
  const auto image = engine::ImageIn<projections::ResourcesImage>(*view);
  if (const projections::ResourceEntry* entry = image.ok() ? (*image)->Find(id) : nullptr) {
    check->For(entry->kind());
  }
  return [check](std::string_view kind) { return check->For(kind); };
}

}  // namespace

Prepared PrepareCreate(const ResourceApi& api, RouteScope scope, const Call& call) {
  const projections::Registry& registry = api.registry;
  auto parsed = scope.kind == nullptr
                    ? ParseRootCreate(call.request->body(), registry, api.schemas)
                    : ParseTypedCreate(call.request->body(), *scope.kind, api.schemas);
  if (auto* problem = std::get_if<Problem>(&parsed)) {
    return ProblemResponse(*call.request, *problem);
  }
  auto& body = std::get<CreateBody>(parsed);
  if (!body.kind->is_root() && scope.parent == nullptr) {
    return ProblemResponse(*call.request, ChildNeedsParent(*body.kind, api.registry));
  }
  auto tenancy = AuthorizeCreate(call.caller, body.kind->kind, body.tenancy, api.tenants);
  if (!tenancy.ok()) {
    return RefuseByGrants(*call.request, tenancy.status());
  }
  projections::CreateRequest create;
  create.id = engine::NewUuidV7(engine::SystemClock().Now(), IdRandom());
  create.kind = body.kind->kind;
  create.name = std::move(body.name);
  create.parent_id = call.request->PathParameter("parent_id");
  create.spec = std::move(body.spec);
  create.labels = std::move(body.labels);
  create.references = std::move(body.references);
  create.tenancy = *std::move(tenancy);
  // A member of two teams must not tie a resource of one to an owner or a target of the other.
  create.tenant = call.caller.tenant.Within(
      GUARD("grant.own-parent", false) ? projections::Tenancy() : create.tenancy);
  create.above = OwnersAbove(*call.request, scope);
  create.actor = call.caller.actor;
  return ResourceMutation{api, std::move(create)};
}

Prepared PreparePatch(const ResourceApi& api, RouteScope scope, const Call& call) {
  auto parsed = ParsePatch(call.request->body(), scope.kind, api.schemas);
  if (auto* problem = std::get_if<Problem>(&parsed)) {
    return ProblemResponse(*call.request, *problem);
  }
  auto& body = std::get<PatchBody>(parsed);
  projections::PatchRequest patch;
  patch.target = TargetOf(call, scope);
  patch.if_match = IfMatch(*call.request);
  patch.spec = std::move(body.spec);
  patch.labels = std::move(body.labels);
  patch.references = std::move(body.references);
  patch.actor = call.caller.actor;
  if (body.unchecked_spec) {
    patch.check_spec = CheckLater(api, patch.target.id, *std::move(body.unchecked_spec));
  }
  return ResourceMutation{api, std::move(patch)};
}

Prepared PrepareDelete(const ResourceApi& api, RouteScope scope, const Call& call) {
  projections::DeleteRequest remove;
  remove.target = TargetOf(call, scope);
  remove.if_match = IfMatch(*call.request);
  remove.actor = call.caller.actor;
  return ResourceMutation{api, std::move(remove)};
}

Prepared PrepareForceDelete(const ResourceApi& api, RouteScope scope, const Call& call) {
  auto reason = ParseForceDelete(call.request->body());
  if (auto* problem = std::get_if<Problem>(&reason)) {
    return ProblemResponse(*call.request, *problem);
  }
  projections::ForceDeleteRequest remove;
  remove.target = TargetOf(call, scope);
  remove.if_match = IfMatch(*call.request);
  remove.actor = call.caller.actor;
  remove.reason = std::get<std::string>(std::move(reason));
  if (IsDryRun(*call.request)) {
    return ResourceMutation{api, std::move(remove)};
  }
  // Beside the audit: whoever watches the log sees it coming, with its caller and reason.
  engine::Log(engine::Severity::kInfo, "force-delete asked for",
              {{"resource_id", remove.target.id},
               {"request_id", call.request->id()},
               {"trace_id", TraceIdOf(*call.request)},
               {"actor", remove.actor},
               {"reason", remove.reason}});
  return ResourceMutation{api, std::move(remove)};
}

Prepared PrepareReport(const ResourceApi& api, RouteScope scope, const Call& call) {
  auto parsed = ParseReport(call.request->body());
  if (auto* problem = std::get_if<Problem>(&parsed)) {
    return ProblemResponse(*call.request, *problem);
  }
  auto& report = std::get<projections::ReportRequest>(parsed);
  const absl::StatusOr<bool> is_verified = AuthorizeReport(call.caller, report.adapter);
  if (!is_verified.ok()) {
    return RefuseByGrants(*call.request, is_verified.status());
  }
  report.is_verified = *is_verified;
  report.target = TargetOf(call, scope);
  report.if_match = IfMatch(*call.request);
  report.actor = call.caller.actor;
  return ResourceMutation{api, std::move(report)};
}

}  // namespace api
