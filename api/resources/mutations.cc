#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/access/admission.h"
#include "api/access/authorization.h"
#include "api/dispatch/intent.h"
#include "api/http/id_random.h"
#include "api/http/trace.h"
#include "api/resources/bodies.h"
#include "api/resources/merge_patch.h"
#include "api/resources/problems.h"
#include "api/resources/report_body.h"
#include "api/resources/resource_mutation.h"
#include "api/resources/routes.h"
#include "api/resources/spec_check.h"
#include "engine/base/clock.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "projections/resources/delayed_deletion.h"

namespace api {
namespace {

// Whether another stored spec could change the verdict on the patch.
bool DependsOnStoredSpec(const projections::PatchRequest& patch, bool rests_on_stored,
                         const projections::ResourceEntry* target, const SpecSchemas& schemas) {
  if (!patch.spec || target == nullptr) {
    return patch.spec.has_value();
  }
  return schemas.Find(target->kind()) != nullptr &&
         (rests_on_stored || patch.invalid_spec || patch.spec == SpecOf(target));
}

// A gateway may hold an operator's token. As in HyperFleet, its headers alone name the tenant, so a
// resource that was read in one tenant can be posted to another. No gate admits an operator, and
// only the value of X-Halo-Tenant has `=`.
bool IsOperatorWithDimensions(const Call& call, const TenantOptions& options) {
  return call.gate == nullptr && call.caller.is_admin &&
         std::ranges::any_of(options.dimensions, [&call](const TenantDimension& dimension) {
           const std::string_view value = call.request->Header(dimension.header).value_or("");
           return !value.empty() && value.find('=') == std::string_view::npos;
         });
}

// `target` is the resource as far as it is known, or null.
Prepared ValidatePatch(const ResourceApi& api, RouteScope scope, const Call& call,
                       const projections::ResourceEntry* target) {
  const PatchType type = PatchTypeOf(*call.request);
  if (type == PatchType::kUnsupported) {
    return RefuseRequest(*call.request, ProblemCode::kValidation,
                         "Content-Type must be application/json or application/merge-patch+json",
                         "Content-Type", "enum");
  }
  const bool merges = type == PatchType::kMerge;
  auto parsed = merges ? ParseMergePatch(call.request->body(), call.kinds->schemas, target)
                       : ParsePatch(call.request->body(), scope.kind, call.kinds->schemas, target);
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
  patch.invalid_spec = std::move(body.invalid_spec);
  patch.is_merged = merges;
  if (!merges && !DependsOnStoredSpec(patch, body.rests_on_stored, target, call.kinds->schemas)) {
    return ResourceMutation{api, std::move(patch)};
  }
  const auto again = [api, scope](const Call& same, const projections::ResourceEntry& changed) {
    return ValidatePatch(api, scope, same, &changed);
  };
  if (merges) {
    return ResourceMutation{api, std::move(patch), std::nullopt, again,
                            target == nullptr ? projections::ResourceVersion()
                                              : projections::ResourceVersion::Of(*target)};
  }
  return ResourceMutation{api, std::move(patch), std::string(SpecOf(target)), again};
}

}  // namespace

Prepared PrepareCreate(const ResourceApi& api, RouteScope scope, const Call& call) {
  const projections::Registry& registry = call.kinds->registry;
  auto parsed = scope.kind == nullptr
                    ? ParseRootCreate(call.request->body(), registry, call.kinds->schemas)
                    : ParseTypedCreate(call.request->body(), *scope.kind, call.kinds->schemas);
  if (auto* problem = std::get_if<Problem>(&parsed)) {
    return ProblemResponse(*call.request, *problem);
  }
  auto& body = std::get<CreateBody>(parsed);
  if (!body.kind->is_root() && scope.parent == nullptr) {
    return ProblemResponse(*call.request, ChildNeedsParent(*body.kind, call.kinds->registry));
  }
  if (IsOperatorWithDimensions(call, api.tenants)) {
    body.tenancy = nullptr;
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
  const engine::ViewPtr view = api.store.main().Last();
  const auto image = engine::ImageIn<projections::ResourcesImage>(*view);
  Prepared prepared = ValidatePatch(
      api, scope, call,
      image.ok() ? FindTarget(TargetOf(call, scope), call.kinds->registry, **image, nullptr).entry
                 : nullptr);
  // A spec that breaks the schema is allowed if it is the stored one, which may be unknown now.
  if (!image.ok() && std::holds_alternative<Response>(prepared)) {
    return StoreFailure(*call.request, image.status(), Outcome::kNone);
  }
  return prepared;
}

Prepared PrepareDelete(const ResourceApi& api, RouteScope scope, const Call& call) {
  projections::DeleteRequest remove;
  remove.target = TargetOf(call, scope);
  remove.if_match = IfMatch(*call.request);
  remove.actor = call.caller.actor;
  const std::string_view now = QueryValue(*call.request, "now").value_or("false");
  remove.skips_delay = now == "true" && GUARD("deletion.now-admin", call.caller.is_admin);
  // Without delays `now` means nothing, and release 0.4.0 ignored it.
  if (!remove.skips_delay && now != "false" && projections::HasDelayedKind(call.kinds->registry)) {
    return ProblemResponse(
        *call.request, now == "true" ? ProblemWith(ProblemCode::kPermissionDenied,
                                                   "only an admin can skip a deletion's delay")
                                     : FieldProblem("now", "now must be true or false", "enum"));
  }
  remove.start = api.delay_clock->Estimate(api.store);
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
  report.has_tenants = api.tenants.enabled;
  report.may_renew = api.renews_reports;
  report.target = TargetOf(call, scope);
  report.if_match = IfMatch(*call.request);
  report.actor = call.caller.actor;
  return ResourceMutation{api, std::move(report)};
}

}  // namespace api
