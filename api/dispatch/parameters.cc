#include "api/dispatch/parameters.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/common/shortened.h"
#include "api/http/problem.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

void AppendListItems(std::string_view list, std::vector<std::string_view>& items) {
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    if (const std::string_view item = engine::Trim(list.substr(0, comma)); !item.empty()) {
      items.push_back(item);
    }
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
}

bool HasOneValue(const Request& request, std::string_view name) {
  const auto first = QueryValue(request, name);
  return !first || std::ranges::all_of(request.QueryAll(name), [&first](std::string_view value) {
    return engine::Trim(value).empty() || engine::Trim(value) == *first;
  });
}

Response RefuseRepeated(const Request& request, std::string_view name) {
  return RefuseRequest(request, ProblemCode::kValidation,
                       absl::StrFormat("%s is given more than once with different values", name),
                       name, "unique");
}

class AddedHeaderSink final : public AnswerSink {
 public:
  AddedHeaderSink(HeaderField header, Responder next)
      : header_(std::move(header)), next_(std::move(next)) {}

  void Answer(Response response) override {
    response.With(std::move(header_.name), std::move(header_.value));
    next_.Answer(std::move(response));
  }
  void Abandon() override { const Responder dropped = std::move(next_); }
  bool Gone() const override { return next_.Gone(); }

 private:
  HeaderField header_;
  Responder next_;
};

}  // namespace

std::optional<std::string_view> QueryValue(const Request& request, std::string_view name) {
  for (const QueryParameter& parameter : request.query_parameters()) {
    if (parameter.name == name && !engine::Trim(parameter.value).empty()) {
      return engine::Trim(parameter.value);
    }
  }
  return std::nullopt;
}

std::vector<std::string_view> QueryItems(const Request& request, std::string_view name) {
  std::vector<std::string_view> items;
  for (const std::string_view list : request.QueryAll(name)) {
    AppendListItems(list, items);
  }
  return items;
}

std::vector<std::string_view> HeaderItems(const Request& request, std::string_view name) {
  std::vector<std::string_view> items;
  for (const HeaderField& field : request.headers()) {
    if (EqualsIgnoreCase(field.name, name)) {
      AppendListItems(field.value, items);
    }
  }
  return items;
}

bool HasEntityTag(const Request& request, std::string_view tag) {
  return std::ranges::any_of(HeaderItems(request, "If-None-Match"), [tag](std::string_view held) {
    return held == "*" || held.ends_with(tag);
  });
}

std::optional<Response> RefuseUnknown(const Request& request, const KnownParameters& known) {
  for (const QueryParameter& parameter : request.query_parameters()) {
    if (parameter.name.empty() || std::ranges::count(known.single, parameter.name) > 0 ||
        std::ranges::count(known.lists, parameter.name) > 0 ||
        !request.route().starts_with("/api/")) {
      continue;
    }
    std::vector<std::string_view> names = known.single;
    names.insert(names.end(), known.lists.begin(), known.lists.end());
    std::ranges::sort(names);
    const std::string name = ShortenedToBytes(PercentEncode(parameter.name), 100);
    return RefuseRequest(request, ProblemCode::kValidation,
                         absl::StrFormat("unknown parameter %s; this route takes %s", name,
                                         names.empty() ? "none" : JoinTexts(names, ", ")),
                         name);
  }
  return std::nullopt;
}

std::optional<Response> RefuseAmbiguous(const Request& request, const KnownParameters& known) {
  for (const std::string_view name : known.single) {
    if (!GUARD("parameters.once", HasOneValue(request, name))) {
      return RefuseRepeated(request, name);
    }
  }
  for (const std::string_view name : {"X-Halo-At-Least", "Last-Event-ID"}) {
    const std::vector<std::string_view> cursors = HeaderItems(request, name);
    if (std::ranges::adjacent_find(cursors, std::not_equal_to<>()) != cursors.end()) {
      return RefuseRepeated(request, name);
    }
  }
  return std::nullopt;
}

Responder WithHeader(std::string_view name, std::string value, Responder responder) {
  return Responder(std::make_shared<AddedHeaderSink>(
      HeaderField{std::string(name), std::move(value)}, std::move(responder)));
}

}  // namespace api
