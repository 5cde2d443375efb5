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

NameSet NameSetAt(const JsonValue& value, std::string_view path) {
  const Names names = NamesAt(value, path);
  return {names.begin(), names.end()};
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
