// Lists and shows SCIM's users and groups.

#include "api/control/scim/representation.h"
#include "api/control/scim/routes.h"
#include "api/control/scim/search.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// A page of large groups ends early, as SCIM allows.
constexpr std::size_t kMaxScimPageBytes = std::size_t{64} << 20;

struct ScimQuery {
  std::optional<ScimFilter> filter;
  std::size_t offset = 0;
  std::size_t limit = 1;
};

std::optional<Response> ReadScimQuery(const Request& request, bool is_of_users, ScimQuery& query) {
  if (const auto text = QueryValue(request, "filter")) {
    absl::StatusOr<ScimFilter> filter = ScimFilter::Parse(*text, is_of_users ? "User" : "Group");
    if (!filter.ok()) {
      return ScimError(400, engine::MessageOf(filter.status()), "invalidFilter");
    }
    query.filter = *std::move(filter);
  }
  const auto number = [&request](const char* name, const char* otherwise) {
    return ParseInteger(QueryValue(request, name).value_or(otherwise), INT64_MIN, INT64_MAX);
  };
  const auto start = number("startIndex", "1");
  const auto count = number("count", "100");
  if (!start.ok() || !count.ok()) {
    return ScimError(400, "startIndex and count must be integers", "invalidValue");
  }
  query.offset = std::max<std::int64_t>(*start, 1) - 1;
  query.limit = std::clamp<std::int64_t>(*count, 0, 1000);
  return std::nullopt;
}

Response ShowScimRecord(const ScimPresenter& presenter, const schemas::DirectoryUser& user) {
  return presenter.User(projections::DirectoryUser::From(user));
}

Response ShowScimRecord(const ScimPresenter& presenter, const schemas::DirectoryGroup& group) {
  return presenter.Group(projections::DirectoryGroup::From(group));
}

Response ShowScimPage(const ScimPresenter& presenter, const auto& found, std::size_t offset) {
  if (!found) {
    return ScimError(400, "the filter takes too long; use eq on a name, an id or an email",
                     "tooMany");
  }
  const auto& page = *found;
  if (!presenter.request.PathParameter("id").empty()) {
    return page.items.empty() ? ScimError(404, "resource not found")
                              : ShowScimRecord(presenter, *page.items[0]);
  }
  std::vector<std::string> resources;
  for (std::size_t bytes = 0; resources.size() < page.items.size() && bytes < kMaxScimPageBytes;) {
    resources.push_back(ShowScimRecord(presenter, *page.items[resources.size()]).body);
    bytes += resources.back().size();
  }
  return ScimList(resources, page.total, offset + 1);
}

ReadAnswer ReadScimResources(const std::string& base, bool is_of_users, const Call& call,
                             const LatestView& view) {
  const auto directory = view.Get<projections::Directory>();
  if (!directory.ok()) {
    return AsScimError(StoreFailure(*call.request, directory.status()));
  }
  ScimQuery query;
  if (const std::string_view id = call.request->PathParameter("id"); !id.empty()) {
    query.filter = ScimFilter{
        .op = ScimFilter::Op::kEq, .attribute = ScimFilter::Attribute::kId, .key = std::string(id)};
  } else if (std::optional<Response> refusal = ReadScimQuery(*call.request, is_of_users, query)) {
    return *std::move(refusal);
  }
  // The dispatcher keeps the route, the call and the view until the read has ended.
  const ScimPresenter presenter{*call.request, base, **directory};
  const LongRead show = [presenter, is_of_users, query](const std::function<bool()>& gone) {
    const auto must_stop = [&] {
      return gone && (gone() || presenter.request.deadline().HasPassed());
    };
    const ScimSearch search{presenter.directory, query.filter, query.offset, query.limit,
                            must_stop};
    return is_of_users ? ShowScimPage(presenter, search.Users(), query.offset)
                       : ShowScimPage(presenter, search.Groups(), query.offset);
  };
  const bool is_short = query.filter &&
                        (query.filter->IsEquality(ScimFilter::Attribute::kId) ||
                         query.filter->IsEquality(ScimFilter::Attribute::kName)) &&
                        (is_of_users || !presenter.selection.Shows("members"));
  return is_short ? ReadAnswer(show({})) : show;
}

}  // namespace

void AddScimReads(Host& host, const std::string& base) {
  for (const bool is_of_users : {true, false}) {
    const std::string path = std::string(kScimPrefix) + (is_of_users ? "Users" : "Groups");
    const Read read{std::bind_front(ReadScimResources, base, is_of_users)};
    host.routes.Add({
        {Method::kGet, path, Access::kScim, read,
         KnownParameters{{"filter", "startIndex", "count"}, {"attributes", "excludedAttributes"}},
         AsScimError},
        {Method::kGet, path + "/{id}", Access::kScim, read,
         KnownParameters{.lists = {"attributes", "excludedAttributes"}}, AsScimError},
    });
  }
}

}  // namespace api
