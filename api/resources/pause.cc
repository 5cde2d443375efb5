// The routes of a pause (docs/fleet/adapters.md). The pause itself is a label of the resource.
//
// A runner confirms a pause when it has seen it between two runs. Confirmations are short-lived
// rows beside the journal, so they change no report and wake no other adapter.

#include <set>

#include <absl/strings/str_format.h>

#include "api/common/runner_lease.h"
#include "api/dispatch/client_lease.h"
#include "api/resources/problems.h"
#include "api/resources/resource_mutation.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/run_labels.h"

namespace api {
namespace {

// A runner confirms again each time that it looks at a paused resource.
constexpr std::chrono::hours kConfirmationTtl(1);

Prepared PreparePauseChange(const ResourceApi& api, RouteScope scope, const Call& call,
                            bool pauses) {
  if (const std::string_view body = call.request->body(); !body.empty() && body != "{}") {
    return ProblemResponse(*call.request,
                           ProblemWith(ProblemCode::kBadRequest, "this request takes no body"));
  }
  projections::PatchRequest patch;
  patch.target = TargetOf(call, scope);
  patch.if_match = IfMatch(*call.request);
  patch.actor = call.caller.actor;
  patch.pauses = pauses;
  return ResourceMutation{api, std::move(patch)};
}

bool HasPauseLabel(const projections::ResourceEntry& entry) {
  return LabelOf(entry, projections::kPausedLabel) == "true";
}

// Each resume raises the generation, so no confirmation counts for a later pause.
std::string ConfirmationKey(const std::string& lease_namespace,
                            const projections::ResourceEntry& entry) {
  return absl::StrFormat("pause/%s%s/%d", lease_namespace, entry.id(), entry.table().generation());
}

// A runner sees the resource if its tenant has some of the resource's dimensions, or none.
std::vector<projections::Tenancy> TenantsThatSee(const projections::ResourceEntry& entry) {
  std::vector<projections::Tenancy> tenants(1);
  for (const auto& dimension : projections::TenancyOf(entry.table())) {
    for (projections::Tenancy narrower : std::vector(tenants)) {
      narrower.insert(dimension);
      tenants.push_back(std::move(narrower));
    }
  }
  return tenants;
}

// Without a lease no script runs, and whoever takes the lease later finds the pause.
absl::StatusOr<bool> HasUnconfirmedRunner(Store& store, const projections::ResourceEntry& entry,
                                          const std::string& adapter, const std::string& plural,
                                          engine::Deadline deadline) {
  for (const projections::Tenancy& tenant : TenantsThatSee(entry)) {
    Caller runner;
    runner.grants = {{.role = "adapter"}};
    runner.grants.front().tenant = tenant;
    const std::string prefix = LeaseNamespaceOf(runner, adapter);
    ASSIGN_OR_RETURN(
        const bool is_held,
        IsLeaseHeld(store.engine().leases(), prefix + RunnerLeaseName(adapter, plural), deadline));
    if (GUARD_AGAINST("pause.awaits-runner", is_held)) {
      ASSIGN_OR_RETURN(const auto confirmation,
                       store.engine().key_value().Get(ConfirmationKey(prefix, entry), deadline));
      if (!confirmation) {
        return true;
      }
    }
  }
  return false;
}

absl::StatusOr<Response> DescribePause(const ResourceApi& api, const Call& call,
                                       const engine::View& view) {
  ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(view));
  ASSIGN_OR_RETURN(const auto* statuses, engine::ImageIn<projections::StatusesImage>(view));
  const projections::Registry& registry = call.kinds->registry;
  const projections::FoundTarget found = FindTarget(TargetOf(call, {}), registry, *image, nullptr);
  if (found.refusal) {
    return ProblemResponse(*call.request, ProblemOf(*found.refusal));
  }
  const projections::ResourceEntry& entry = *found.entry;
  const projections::EntityDescriptor* kind = registry.FindKind(entry.kind());
  JsonArray awaited;
  if (kind != nullptr && HasPauseLabel(entry)) {
    std::set<std::string> adapters(kind->required_adapters.begin(), kind->required_adapters.end());
    for (const projections::ReportEntry* report : statuses->Reports(entry.id())) {
      adapters.emplace(report->adapter());
    }
    for (const std::string& adapter : adapters) {
      ASSIGN_OR_RETURN(
          const bool is_awaited,
          HasUnconfirmedRunner(api.store, entry, adapter, kind->plural, call.request->deadline()));
      if (is_awaited) {
        awaited.emplace_back(adapter);
      }
    }
  }
  return JsonResponse(200, CanonicalJson(JsonObject{{"paused", HasPauseLabel(entry)},
                                                    {"awaited_adapters", std::move(awaited)}}));
}

absl::StatusOr<Response> StoreConfirmation(const ResourceApi& api, const Call& call) {
  const Request& request = *call.request;
  ASSIGN_OR_RETURN(const engine::ViewPtr view, api.store.main().coalescer().JoinAndWait());
  ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(*view));
  const projections::FoundTarget found =
      FindTarget(TargetOf(call, {}), api.catalog.Newest()->registry, *image, nullptr);
  if (const auto refusal =
          found.refusal ? found.refusal : CheckWritable(call.caller.tenant, found.entry->table())) {
    return ProblemResponse(request, ProblemOf(*refusal));
  }
  const std::optional<std::string_view> generation = QueryValue(request, "generation");
  if (!generation) {
    return ProblemResponse(request,
                           FieldProblem("generation", "generation is required", "required"));
  }
  if (!HasPauseLabel(*found.entry) ||
      *generation != std::to_string(found.entry->table().generation())) {
    return ProblemResponse(request, ProblemWith(ProblemCode::kStateConflict,
                                                "the resource is not paused at that generation"));
  }
  const std::string key = ConfirmationKey(LeaseNamespaceOf(call), *found.entry);
  RETURN_IF_ERROR(
      api.store.engine().key_value().Add(key, "", kConfirmationTtl, request.deadline()).status());
  return NoContent();
}

}  // namespace

Prepared PreparePause(const ResourceApi& api, RouteScope scope, const Call& call) {
  return PreparePauseChange(api, scope, call, /*pauses=*/true);
}

Prepared PrepareResume(const ResourceApi& api, RouteScope scope, const Call& call) {
  return PreparePauseChange(api, scope, call, /*pauses=*/false);
}

ReadAnswer ShowPause(const ResourceApi& api, RouteScope /*scope*/, const Call& call,
                     const LatestView& view) {
  return [api, call, view = view.ptr()](const auto& /*gone*/) {
    absl::StatusOr<Response> response = DescribePause(api, call, *view);
    return response.ok() ? *std::move(response) : StoreFailure(*call.request, response.status());
  };
}

Response ConfirmPause(const ResourceApi& api, const Call& call) {
  absl::StatusOr<Response> response = StoreConfirmation(api, call);
  return response.ok() ? *std::move(response) : StoreFailure(*call.request, response.status());
}

}  // namespace api
