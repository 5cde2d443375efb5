#include "api/common/json_path.h"

#include <algorithm>

namespace api {

const JsonValue& ValueAt(const JsonValue& value, std::string_view path) {
  static const JsonValue missing;
  const JsonValue* found = &value;
  while (found != nullptr && !path.empty()) {
    const std::string_view name = path.substr(0, path.find('.'));
    path.remove_prefix(std::min(path.size(), name.size() + 1));
    found = found->is_object() ? found->get_object().if_contains(name) : nullptr;
  }
  return found == nullptr ? missing : *found;
}

const JsonObject& MapAt(const JsonValue& value, std::string_view path) {
  static const JsonObject missing;
  const JsonValue& found = ValueAt(value, path);
  return found.is_object() ? found.get_object() : missing;
}

const JsonArray& ListAt(const JsonValue& value, std::string_view path) {
  static const JsonArray missing;
  const JsonValue& found = ValueAt(value, path);
  return found.is_array() ? found.get_array() : missing;
}

std::string TextAt(const JsonValue& value, std::string_view path) {
  const JsonValue& found = ValueAt(value, path);
  return std::string(found.is_string() ? ViewOf(found) : "");
}

std::string TextOr(const JsonValue& value, std::string_view path, std::string_view if_empty) {
  const std::string text = TextAt(value, path);
  return text.empty() ? std::string(if_empty) : text;
}

std::vector<std::string> NamesAt(const JsonValue& value, std::string_view path) {
  std::vector<std::string> names;
  for (const JsonValue& element : ListAt(value, path)) {
    names.push_back(TextAt(element, ""));
  }
  return names;
}

double NumberAt(const JsonValue& value, std::string_view path) {
  const JsonValue& found = ValueAt(value, path);
  return found.is_number() ? found.to_number<double>() : 0;
}

bool FlagAt(const JsonValue& value, std::string_view path) {
  const JsonValue& found = ValueAt(value, path);
  return found.is_bool() && found.get_bool();
}

}  // namespace api
