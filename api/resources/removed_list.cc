// GET /resources/removed: the removed resources that the journal still has, newest removal first.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "api/common/amounts.h"
#include "api/resources/change_text.h"
#include "api/resources/changes.h"
#include "api/resources/problems.h"
#include "api/resources/routes.h"
#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/document.h"
#include "schemas/streams.h"

namespace api {
namespace {

// The tombstones of one round. Only the states that match are kept.
constexpr std::size_t kRemovalsAtOnce = 256;
constexpr std::int64_t kMaxRemovedListed = 100;
constexpr std::size_t kMaxRemovedPageBytes = std::size_t{4} << 20;

class RemovedList {
 public:
  RemovedList(const ResourceApi& api, const Call& call, std::size_t limit)
      : api_(api), call_(call), limit_(limit) {}

  // Lists the removals below the position `before`.
  absl::StatusOr<Response> Show(const engine::View& view, engine::Position before) {
    ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(view));
    ASSIGN_OR_RETURN(std::vector<engine::Position> left,
                     api_.removed->All(journal(), ResourcesHead(view), deadline()));
    left.erase(std::ranges::lower_bound(left, before), left.end());
    while (!left.empty() && found_.size() <= limit_) {
      const auto first = left.end() - static_cast<int>(std::min(left.size(), kRemovalsAtOnce));
      RETURN_IF_ERROR(Examine({first, left.end()}, *image));
      left.erase(first, left.end());
    }
    Response response;
    JsonWriter json(response.body);
    json.BeginObject().Key("items").BeginArray();
    std::size_t shown = 0;
    for (auto item = found_.begin();
         item != found_.end() && shown < limit_ && response.body.size() < kMaxRemovedPageBytes;
         ++item, ++shown) {
      json.Raw(item->second);
      before = item->first;
    }
    json.EndArray().Key("complete").Bool(shown == found_.size());
    if (shown < found_.size()) {
      json.Key("next").String(std::to_string(engine::Raw(before)));
    }
    json.EndObject();
    return response;
  }

 private:
  engine::Journal& journal() { return api_.store.journal(); }
  engine::Deadline deadline() const { return call_.request->deadline(); }

  bool Matches(const schemas::Resource& state) const {
    const auto is = [this](std::string_view parameter, const flatbuffers::String* text) {
      return QueryValue(*call_.request, parameter).value_or(schemas::Text(text)) ==
             schemas::Text(text);
    };
    return GUARD("removed.tenant", call_.caller.tenant.Sees(state)) && is("kind", state.kind()) &&
           (is("name", state.name()) || is("name", state.id())) &&
           is("owner_id", state.owner() == nullptr ? nullptr : state.owner()->id());
  }

  absl::Status Examine(std::vector<engine::Position> removals,
                       const projections::ResourcesImage& image) {
    std::map<engine::Position, engine::Record> tombstones;  // By the position of the last state.
    std::vector<engine::Position> states;
    RETURN_IF_ERROR(ReadRows(std::move(removals), [&](const engine::Record& row) {
      if (image.Find(row.key) == nullptr) {
        tombstones[row.previous] = row;
        states.push_back(row.previous);
      }
      return true;
    }));
    const auto take = [&](const engine::Record& row) -> absl::StatusOr<bool> {
      ASSIGN_OR_RETURN(const schemas::Resource* state, StateIn(row.payload));
      if (state != nullptr && Matches(*state)) {
        RETURN_IF_ERROR(Add(tombstones.at(row.position), *state));
      }
      return true;
    };
    return ReadRows(std::move(states), take);
  }

  absl::Status ReadRows(std::vector<engine::Position> positions, engine::RowTaker take) {
    return engine::ReadRowsAt(journal(), schemas::kResourcesStream, std::move(positions),
                              deadline(), take);
  }

  absl::Status Add(const engine::Record& tombstone, const schemas::Resource& state) {
    JsonWriter json(found_[tombstone.position]);
    json.BeginObject();
    RETURN_IF_ERROR(WriteHistoryItem(tombstone, call_.kinds->registry, json));
    std::string document;
    projections::AppendResourceState(state, call_.kinds->registry, document);
    json.Key("resource").Raw(document).EndObject();
    if (found_.size() > limit_ + 1) {
      found_.erase(std::prev(found_.end()));
    }
    return absl::OkStatus();
  }

  const ResourceApi& api_;
  const Call& call_;
  const std::size_t limit_;
  // One item more than the limit shows that the list is not complete.
  std::map<engine::Position, std::string, std::greater<>> found_;
};

}  // namespace

ReadAnswer ShowRemoved(const ResourceApi& api, RouteScope /*scope*/, const Call& call,
                       const LatestView& view) {
  const auto limit =
      ParseInteger(QueryValue(*call.request, "limit").value_or("20"), 1, kMaxRemovedListed);
  if (!limit.ok()) {
    return ProblemResponse(*call.request,
                           FieldProblem("limit", "limit must be a number from 1 to 100", "format"));
  }
  const auto cursor = QueryValue(*call.request, "cursor");
  const absl::StatusOr<std::int64_t> before =
      cursor ? ParseInteger(*cursor, 1, INT64_MAX) : INT64_MAX;
  if (!before.ok()) {
    return ProblemResponse(*call.request,
                           FieldProblem("cursor", "cursor must be the `next` of a page", "format"));
  }
  if (QueryValue(*call.request, "as_of")) {
    return ProblemResponse(*call.request,
                           FieldProblem("as_of", "as_of is not supported for this list", "enum"));
  }
  return [api, call, limit = *limit, before = static_cast<engine::Position>(*before),
          view = view.ptr()](const auto& /*gone*/) {
    absl::StatusOr<Response> response = RemovedList(api, call, limit).Show(*view, before);
    return response.ok() ? *std::move(response) : StoreFailure(*call.request, response.status());
  };
}

}  // namespace api
