#include <string>
#include <string_view>
#include <variant>

#include "api/resources/fields.h"
#include "api/resources/lists.h"
#include "api/resources/problems.h"
#include "api/resources/routes.h"
#include "projections/resources/document.h"
#include "projections/resources/image.h"
#include "projections/resources/rules.h"
#include "projections/statuses/image.h"

namespace api {
namespace {

using projections::ResourcesImage;
using projections::StatusesImage;

using ReadAnswer = Dispatcher::ReadAnswer;

ReadAnswer ShowOne(const Call& call, const LatestView& view, const projections::Registry& registry,
                   RouteScope scope) {
  const auto fields = FieldSelection::Parse(*call.request);
  if (const auto* problem = std::get_if<Problem>(&fields)) {
    return ProblemResponse(*call.request, *problem);
  }
  const auto image = view.Get<ResourcesImage>();
  const auto statuses = view.Get<StatusesImage>();
  if (!image.ok() || !statuses.ok()) {
    return StoreFailure(*call.request, image.ok() ? statuses.status() : image.status());
  }
  const projections::FoundTarget found =
      projections::FindTarget(TargetOf(call, scope), registry, **image, nullptr);
  if (found.refusal) {
    return ProblemResponse(*call.request, ProblemOf(*found.refusal));
  }
  Response response;
  const projections::StatusEntry* status = (*statuses)->Find(found.entry->id());
  std::string document;
  projections::AppendResourceDocument(
      found.entry->table(), status == nullptr ? nullptr : &status->table(), registry, document);
  std::get<FieldSelection>(fields).Append(document, response.body);
  response.With("ETag",
                EntityTag(found.entry->position(),
                          status == nullptr ? engine::Position::kBeforeFirst : status->position()));
  return response;
}

KnownParameters QueryParametersOf(const ResourceOperation& operation) {
  if (operation.action == ResourceAction::kStatuses) {
    return {.single = {"page", "size"}};
  }
  if (operation.action == ResourceAction::kShow) {
    return {.lists = {"fields"}};
  }
  KnownParameters known{.single = {"page", "size", "cursor", "search"},
                        .lists = {"order", "fields"}};
  if (operation.scope.kind == nullptr) {
    known.single.emplace_back("kind");
  } else {
    known.single.insert(known.single.end(), {"ref_type", "ref_target_id"});
  }
  return known;
}

}  // namespace

void AddRead(Dispatcher& dispatcher, const projections::Registry& registry,
             const ResourceOperation& operation) {
  const auto show = operation.action == ResourceAction::kList       ? ShowList
                    : operation.action == ResourceAction::kStatuses ? ShowStatuses
                                                                    : ShowOne;
  dispatcher.Read(
      Access::kResources, operation.pattern,
      [&registry, scope = operation.scope, show](const Call& call, const LatestView& view) {
        return show(call, view, registry, scope);
      },
      QueryParametersOf(operation));
}

}  // namespace api
