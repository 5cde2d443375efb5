#include <string>
#include <string_view>
#include <variant>

#include "api/dispatch/adapter_headers.h"
#include "api/resources/fields.h"
#include "api/resources/problems.h"
#include "api/resources/routes.h"
#include "projections/resources/document.h"
#include "projections/resources/image.h"
#include "projections/resources/lost_writes.h"
#include "projections/resources/rules.h"
#include "projections/statuses/image.h"

namespace api {
namespace {

void NameLostWrite(const engine::View& view, std::string_view id, Response& response) {
  // A state of the past has no list.
  if (view.Find(projections::Recovery::kStream) == nullptr) {
    return;
  }
  const auto recovery = engine::ImageIn<projections::Recovery>(view);
  if (view.is_recovering || !recovery.ok()) {
    response.With(kLostWriteHeader, kLostWriteUnknown);
  } else if (const schemas::LostWrite* write = projections::FindLostWriteOf(**recovery, id)) {
    response.With(kLostWriteHeader, write->id()->str());
  }
}

}  // namespace

using projections::ResourcesImage;
using projections::StatusesImage;

ReadAnswer ShowOne(const ResourceApi& /*api*/, RouteScope scope, const Call& call,
                   const LatestView& view) {
  const projections::Registry& registry = call.kinds->registry;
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
  if (const auto& selection = std::get<FieldSelection>(fields); selection.is_all()) {
    response.body = std::move(document);
  } else {
    selection.Append(document, response.body);
  }
  response.With("ETag", EntityTag(found.entry->position(), found.entry->digest(),
                                  (*statuses)->VersionOf(status)));
  if (found.entry->is_deleting() && (*image)->HasChildren(found.entry->id())) {
    response.With(kHasChildrenHeader, "true");
  }
  NameLostWrite(*view.ptr(), found.entry->id(), response);
  return response;
}

}  // namespace api
