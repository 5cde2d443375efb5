#include "api/dispatch/body.h"

#include <algorithm>

#include <absl/strings/str_format.h>

namespace api {
namespace {

std::string WithoutNul(const JsonValue& value) {
  std::string text(ViewOf(value));
  std::ranges::replace(text, '\0', ' ');
  return text;
}

}  // namespace

Body::Body(const Request& request, std::size_t max_bytes, bool allow_nul) {
  if (request.body().size() > max_bytes) {
    Fail(absl::StrFormat("the body is over %d bytes", max_bytes));
  } else if (JsonParse parsed = ParseJson(request.body(), JsonNumbers::kNearest, allow_nul);
             !parsed.ok()) {
    Fail(parsed.error.message);
  } else if (!parsed.value->is_object()) {
    Fail("expected an object");
  } else {
    root_ = std::move(parsed.value->get_object());
  }
}

const JsonValue* Body::Member(std::string_view name, boost::json::kind kind,
                              const JsonObject* parent) {
  const JsonValue* value = Present(parent == nullptr ? root_ : *parent, name);
  if (value != nullptr && value->kind() != kind) {
    Fail(absl::StrFormat("%s must be of type %s", name, std::string(to_string(kind))));
    return nullptr;
  }
  return value;
}

std::string Body::Text(std::string_view name, const JsonObject* parent) {
  const JsonValue* value = Member(name, boost::json::kind::string, parent);
  return value == nullptr ? "" : WithoutNul(*value);
}

std::vector<std::string> Body::Texts(std::string_view name) {
  std::vector<std::string> texts;
  if (const JsonValue* list = Member(name, boost::json::kind::array)) {
    for (const JsonValue& item : list->get_array()) {
      if (!item.is_string()) {
        Fail(absl::StrFormat("%s must hold strings", name));
        break;
      }
      texts.push_back(WithoutNul(item));
    }
  }
  return texts;
}

}  // namespace api
