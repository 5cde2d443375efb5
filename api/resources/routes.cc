#include "api/resources/routes.h"

#include <algorithm>
#include <cstdlib>
#include <string>

#include "api/dispatch/intent.h"
#include "api/resources/merge_patch.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// This is a RouteScope that outlives its registry.
class NamedScope {
 public:
  explicit NamedScope(const ResourceOperation& operation)
      : plural_(operation.scope.kind == nullptr ? "" : operation.scope.kind->plural),
        is_nested_(operation.scope.parent != nullptr),
        owners_above_(operation.scope.owners_above),
        pattern_(operation.pattern) {}

  std::optional<RouteScope> In(const projections::Registry& registry) const {
    if (plural_.empty()) {
      const bool has_kinds = GUARD("resources.last-kind", !registry.entities().empty());
      return has_kinds ? std::optional(RouteScope()) : std::nullopt;
    }
    RouteScope scope{registry.FindPlural(plural_), nullptr, owners_above_};
    if (scope.kind == nullptr || !is_nested_) {
      return scope.kind == nullptr ? std::nullopt : std::optional(scope);
    }
    // A later kind with this plural may have other owners.
    scope.parent = registry.FindKind(scope.kind->parent_kind);
    return scope.parent != nullptr && pattern_.starts_with(CollectionPattern(registry, scope))
               ? std::optional(scope)
               : std::nullopt;
  }

 private:
  std::string plural_;
  bool is_nested_;
  std::size_t owners_above_;
  std::string pattern_;
};

template <class Answer, class... More>
auto BindToScope(Answer (*handle)(const ResourceApi&, RouteScope, const Call&, const More&...),
                 const ResourceApi& api, const NamedScope& named) {
  return [=](const Call& call, const More&... more) -> Answer {
    if (const std::optional<RouteScope> scope = named.In(call.kinds->registry)) {
      return handle(api, *scope, call, more...);
    }
    return HyperfleetFamily().refuse(*call.request,
                                     {Refusal::kNotFound, "The kind has been deleted"});
  };
}

// A schema's rules and a merge with a large spec can take long, and the I/O thread also answers
// kills. Of the kinds in a file, only those with expressions need a worker.
Workers* PoolForRules(Workers* validators, const NamedScope& named, const Call& call) {
  if (PatchTypeOf(*call.request) == PatchType::kMerge) {
    return validators;
  }
  const auto has_rules = [&call](const projections::EntityDescriptor& kind) {
    const auto schema = call.kinds->schemas.Find(kind.kind);
    return schema != nullptr && (kind.schema_rules.has_value() || schema->has_expressions());
  };
  const projections::Registry& registry = call.kinds->registry;
  const auto* kind = named.In(registry).value_or(RouteScope()).kind;
  const bool is_slow =
      kind != nullptr ? has_rules(*kind) : std::ranges::any_of(registry.entities(), has_rules);
  return GUARD_AGAINST("kinds.rules-on-workers", is_slow) ? validators : nullptr;
}

}  // namespace

Route RouteOf(const ResourceApi& api, const ResourceOperation& operation) {
  const NamedScope scope(operation);
  const auto read = [&](ResourceRead* show, KnownParameters parameters) {
    return Route(operation.method, operation.pattern, Access::kResources,
                 Read{BindToScope(show, api, scope)}, std::move(parameters));
  };
  const auto mutate = [&](Access access, ResourceWrite* prepare, bool reads_history = false) {
    Mutate action{.prepare = BindToScope(prepare, api, scope), .reads_history = reads_history};
    if (prepare == PrepareCreate || prepare == PreparePatch) {
      action.pool = std::bind_front(PoolForRules, &api.validators, scope);
    }
    action.has_kind_in_body = prepare == PrepareCreate && operation.scope.kind == nullptr;
    KnownParameters parameters{.single = {kDryRunParameter}};
    if (prepare == PrepareDelete) {
      parameters.single.emplace_back("now");
    }
    return Route(operation.method, operation.pattern, access, std::move(action),
                 std::move(parameters));
  };
  // HyperFleet's clients may send `pageSize`, `search` for one resource or its reports, and `order`
  // for the reports. These have no effect, as in HyperFleet.
  switch (operation.action) {
    case ResourceAction::kList: {
      KnownParameters known{
          {"page", "size", "pageSize", "cursor", "search", "ref_type", "ref_target_id"},
          {"order", "fields"}};
      if (operation.scope.kind == nullptr) {
        known.single.emplace_back("kind");
      }
      return read(ShowList, std::move(known));
    }
    case ResourceAction::kShow:
      return read(ShowOne, {{"search"}, {"fields"}});
    case ResourceAction::kStatuses:
      return read(ShowStatuses, {{"page", "size", "pageSize", "search"}, {"order"}});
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
      return read(ShowRemoved, {.single = {"kind", "name", "owner_id", "limit", "cursor"}});
    case ResourceAction::kPause:
      return mutate(Access::kEdit, PreparePause);
    case ResourceAction::kResume:
      return mutate(Access::kEdit, PrepareResume);
    case ResourceAction::kShowPause:
      return read(ShowPause, {});
    case ResourceAction::kConfirmPause:
      return {operation.method, operation.pattern, Access::kReport,
              Blocking{&api.validators, std::bind_front(ConfirmPause, api)},
              KnownParameters{.single = {"generation"}}};
  }
  std::abort();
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
