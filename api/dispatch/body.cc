#include "api/dispatch/body.h"

#include <absl/strings/str_format.h>

namespace api {

Body::Body(const Request& request, std::size_t max_bytes) {
  if (request.body().size() > max_bytes) {
    Fail(absl::StrFormat("the body is over %d bytes", max_bytes));
  } else if (JsonParse parsed = ParseJson(request.body()); !parsed.ok()) {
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
  return value == nullptr ? "" : std::string(ViewOf(*value));
}

std::vector<std::string> Body::Texts(std::string_view name) {
  std::vector<std::string> texts;
  if (const JsonValue* list = Member(name, boost::json::kind::array)) {
    for (const JsonValue& item : list->get_array()) {
      if (!item.is_string()) {
        Fail(absl::StrFormat("%s must hold strings", name));
        break;
      }
      texts.emplace_back(ViewOf(item));
    }
  }
  return texts;
}

}  // namespace api
