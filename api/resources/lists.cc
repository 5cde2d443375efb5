#include "projections/resources/lists.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/resources/list_cursor.h"
#include "api/resources/list_params.h"
#include "api/resources/problems.h"
#include "api/resources/routes.h"
#include "engine/base/guard.h"
#include "projections/resources/document.h"
#include "projections/resources/rules.h"
#include "projections/statuses/image.h"

namespace api {
namespace {

using projections::ResourcesImage;
using projections::StatusesImage;

// A list that looks at more than this is made by a worker: that takes as long as some hundred other
// requests.
constexpr std::size_t kLookedAtInPlace = 1000;
// So is a search through more bytes of specs than these, however few resources have them.
constexpr std::size_t kSearchedInPlace = std::size_t{1} << 20;

// Whose resources a list shows, or why there is no such list.
std::variant<Problem, projections::ListScope> ScopeOf(const Call& call, const ResourcesImage& image,
                                                      const projections::Registry& registry,
                                                      RouteScope scope) {
  const Request& request = *call.request;
  projections::ListScope list;
  list.tenant = call.caller.tenant;
  if (scope.kind != nullptr) {
    list.kind = scope.kind->kind;
  } else if (const auto kind = QueryValue(request, "kind")) {
    const projections::EntityDescriptor* known = registry.FindKind(*kind);
    if (known == nullptr) {
      return FieldProblem("kind", absl::StrFormat("unknown kind '%s'", *kind), "enum");
    }
    list.kind = known->kind;
  }
  if (scope.parent != nullptr) {
    const auto parent = projections::ParentIn(
        request.PathParameter("parent_id"), scope.parent->kind,
        call.caller.tenant.ForOwnersOf(list.kind), OwnersAbove(request, scope));
    const auto found = projections::FindTarget(parent, registry, image, nullptr);
    if (found.refusal) {
      return ProblemOf(*found.refusal);
    }
    list.owner_id = found.entry->id();
  }
  return list;
}

Response RefuseAmbiguity(const Request& request, const projections::ListPage& page) {
  return RefuseRequest(request, ProblemCode::kBadRequest,
                       projections::search::ExplainAmbiguity(page.ambiguous->id()));
}

Response ShowPage(const projections::ListPage& page, const StatusesImage& statuses,
                  const ListParams& params, const projections::Registry& registry) {
  Response response;
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("items").BeginArray();
  std::string document;
  std::string shown;
  for (const projections::ResourceEntry* entry : page.items) {
    document.clear();
    shown.clear();
    const projections::StatusEntry* status = statuses.Find(entry->id());
    projections::AppendResourceDocument(
        entry->table(), status == nullptr ? nullptr : &status->table(), registry, document);
    params.fields.Append(document, shown);
    json.Raw(shown);
  }
  json.EndArray();
  json.Key("page").Uint(params.options.page);
  json.Key("size").Uint(page.items.size());
  json.Key("total").Uint(page.total);
  if (params.wants_cursor && page.has_more) {
    const auto place = projections::PlaceOf(*page.items.back(), params.options.order);
    json.Key("next_cursor").String(EncodeListCursor(params.options.order, place));
  }
  json.EndObject();
  return response;
}

// Whether anybody wants to know what comes of looking further.
absl::Status MayGoOn(const Request& request, const std::function<bool()>& gone) {
  if (!GUARD("lists.deadline", !request.deadline().HasPassed())) {
    return absl::DeadlineExceededError("the request timed out");
  }
  return GUARD("lists.gone", !gone()) ? absl::OkStatus()
                                      : absl::CancelledError("the client has gone");
}

Response TooLong(const Request& request) {
  Response response =
      RefuseRequest(request, ProblemCode::kUnavailable,
                    "the list timed out: request fewer items, or search by an indexed field");
  response.With("Retry-After", "1");
  return response;
}

}  // namespace

ReadAnswer ShowList(const ResourceApi& /*api*/, RouteScope scope, const Call& call,
                    const LatestView& view) {
  const projections::Registry& registry = call.kinds->registry;
  auto parsed = ParseListParams(*call.request, scope.kind);
  if (auto* problem = std::get_if<Problem>(&parsed)) {
    return ProblemResponse(*call.request, *problem);
  }
  const auto params = std::make_shared<const ListParams>(std::get<ListParams>(std::move(parsed)));
  const auto image = view.Get<ResourcesImage>();
  if (!image.ok()) {
    return StoreFailure(*call.request, image.status());
  }
  const auto statuses = view.Get<StatusesImage>();
  if (!statuses.ok()) {
    return StoreFailure(*call.request, statuses.status());
  }
  auto found = ScopeOf(call, **image, registry, scope);
  if (auto* problem = std::get_if<Problem>(&found)) {
    return ProblemResponse(*call.request, *problem);
  }
  auto& list = std::get<projections::ListScope>(found);
  list.ref_type = params->ref_type;
  list.ref_target_id = params->ref_target_id;
  const auto plan =
      std::make_shared<const projections::ListPlan>(**image, &**statuses, list, params->options);
  // What is done later keeps what the plan points to: the request, and the images by their view.
  if (plan->cost() > kLookedAtInPlace ||
      GUARD_AGAINST("lists.large-specs", plan->SpecBytes() > kSearchedInPlace)) {
    return [call, view, plan, &all = **statuses, params, &registry](const auto& gone) {
      const auto page = plan->RunWhile([&call, &gone] { return MayGoOn(*call.request, gone); });
      if (!page.ok()) {
        return TooLong(*call.request);
      }
      return page->ambiguous == nullptr ? ShowPage(*page, all, *params, registry)
                                        : RefuseAmbiguity(*call.request, *page);
    };
  }
  projections::ListPage page = plan->Run();
  if (page.ambiguous != nullptr) {
    return RefuseAmbiguity(*call.request, page);
  }
  const std::size_t bytes = PayloadBytes(page.items);
  return ShowBySize(bytes, [view, page = std::move(page), &all = **statuses, params, &registry] {
    return ShowPage(page, all, *params, registry);
  });
}

}  // namespace api
