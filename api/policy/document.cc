#include "api/policy/document.h"

#include <algorithm>

#include <absl/strings/str_format.h>

namespace api::policy {

int Document::LineOf(std::string_view path) const {
  while (!path.empty() && !lines.contains(path)) {
    const std::size_t last = path.find_last_of(".[");
    path = path.substr(0, last == std::string_view::npos ? 0 : last);
  }
  const auto found = lines.find(path);
  return found == lines.end() ? 0 : found->second;
}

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

Names NamesAt(const JsonValue& value, std::string_view path) {
  Names names;
  for (const JsonValue& element : ListAt(value, path)) {
    names.push_back(TextAt(element, ""));
  }
  return names;
}

NameSet NameSetAt(const JsonValue& value, std::string_view path) {
  const Names names = NamesAt(value, path);
  return {names.begin(), names.end()};
}

double NumberAt(const JsonValue& value, std::string_view path) {
  const JsonValue& found = ValueAt(value, path);
  return found.is_number() ? found.to_number<double>() : 0;
}

bool FlagAt(const JsonValue& value, std::string_view path) {
  const JsonValue& found = ValueAt(value, path);
  return found.is_bool() && found.get_bool();
}

bool IsEmptyValue(const JsonValue& value) {
  if (value.is_string()) {
    return value.get_string().empty();
  }
  return !FlagAt(value, "") && NumberAt(value, "") == 0 && ListAt(value, "").empty() &&
         MapAt(value, "").empty();
}

std::string MemberPath(std::string_view path, std::string_view name) {
  return std::string(path).append(path.empty() || name.empty() ? "" : ".").append(name);
}

std::string ElementPath(std::string_view path, std::size_t index) {
  return absl::StrFormat("%s[%d]", path, index);
}

}  // namespace api::policy
