#include "api/resources/routes.h"

#include <algorithm>
#include <cstdlib>
#include <string>

#include "api/dispatch/intent.h"
#include "engine/base/guard.h"

namespace api {
namespace {

Route RouteOf(const ResourceApi& api, const ResourceOperation& operation) {
  const auto read = [&](ResourceRead* show, KnownParameters parameters) {
    return Route(operation.method, operation.pattern, Access::kResources,
                 Read{std::bind_front(show, api, operation.scope)}, std::move(parameters));
  };
  const auto mutate = [&](Access access, ResourceWrite* prepare, bool reads_history = false) {
    return Route(operation.method, operation.pattern, access,
                 Mutate{.prepare = std::bind_front(prepare, api, operation.scope),
                        .reads_history = reads_history},
                 {.single = {kDryRunParameter}});
  };
  switch (operation.action) {
    case ResourceAction::kList:
      if (operation.scope.kind == nullptr) {
        return read(ShowList, {{"page", "size", "cursor", "search", "kind"}, {"order", "fields"}});
      }
      return read(ShowList, {{"page", "size", "cursor", "search", "ref_type", "ref_target_id"},
                             {"order", "fields"}});
    case ResourceAction::kShow:
      return read(ShowOne, {.lists = {"fields"}});
    case ResourceAction::kStatuses:
      return read(ShowStatuses, {.single = {"page", "size"}});
    case ResourceAction::kHistory:
      return read(ShowHistory, {.single = {"limit", "cursor"}});
    case ResourceAction::kCreate:
      return mutate(Access::kEdit, PrepareCreate);
    case ResourceAction::kPatch:
      return mutate(Access::kEdit, PreparePatch);
    case ResourceAction::kDelete:
      return mutate(Access::kEdit, PrepareDelete);
    case ResourceAction::kForceDelete:
      return mutate(Access::kForceDelete, PrepareForceDelete);
    case ResourceAction::kReport:
      return mutate(Access::kReport, PrepareReport);
    case ResourceAction::kRevert:
      return mutate(Access::kEdit, PrepareRevert, /*reads_history=*/true);
    case ResourceAction::kRestore:
      return mutate(Access::kEdit, PrepareRestore, /*reads_history=*/true);
    case ResourceAction::kListRemoved:
      return read(ShowRemoved, {.single = {"kind", "name", "owner_id", "limit"}});
  }
  std::abort();
}

}  // namespace

std::vector<Route> ResourceRoutes(const ResourceApi& api) {
  std::vector<Route> routes;
  for (const ResourceOperation& operation : ResourceOperations(api.registry)) {
    routes.push_back(RouteOf(api, operation));
  }
  return routes;
}

projections::Target TargetOf(const Call& call, RouteScope scope) {
  return {.id = std::string(call.request->PathParameter("id")),
          .kind = scope.kind == nullptr ? std::string() : scope.kind->kind,
          .parent_id = std::string(call.request->PathParameter("parent_id")),
          .tenant = call.caller.tenant,
          .above = OwnersAbove(*call.request, scope)};
}

bool WasTarget(const projections::Target& target, const schemas::Resource& state) {
  const schemas::Owner* owner = state.owner();
  return GUARD("history.tenant", target.tenant.Sees(state)) &&
         (target.kind.empty() || schemas::Text(state.kind()) == target.kind) &&
         (target.parent_id.empty() ||
          (owner != nullptr && schemas::Text(owner->id()) == target.parent_id)) &&
         std::ranges::all_of(target.above, [&state](const std::string& above) {
           return schemas::Text(state.href()).find("/" + above + "/") != std::string_view::npos;
         });
}

}  // namespace api
