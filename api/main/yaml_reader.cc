#include "api/main/yaml_reader.h"

#include <set>
#include <sstream>

#include <absl/strings/str_format.h>

#include "api/main/values.h"
#include "engine/base/status_macros.h"

namespace api {

absl::StatusOr<std::vector<std::pair<std::string, YamlValue>>> YamlMembers(const YamlValue& map) {
  if (!map.is_map()) {
    return AtLine(map, "expected a mapping");
  }
  std::vector<std::pair<std::string, YamlValue>> members;
  std::set<std::string> seen;
  for (std::size_t i = 0; i < map.children().size(); i += 2) {
    const YamlValue& key = map.children()[i];
    if (!seen.insert(key.text).second) {
      return AtLine(key, absl::StrFormat("%s appears twice", key.text));
    }
    members.emplace_back(key.text, map.children()[i + 1]);
  }
  return members;
}

absl::StatusOr<std::string> YamlText(const YamlValue& node) {
  if (node.is_null()) {
    return std::string();
  }
  if (!node.is_scalar()) {
    return AtLine(node, "expected a single value");
  }
  return node.text;
}

absl::StatusOr<int> YamlNumber(const YamlValue& node) {
  int number = 0;
  std::istringstream digits(node.text);
  digits.unsetf(std::ios::dec);  // The prefix sets the base, as in `0x10` and `010`.
  if (!(digits >> std::noskipws >> number) || !(digits >> std::ws).eof()) {
    return AtLine(node, "expected a number");
  }
  return number;
}

absl::StatusOr<bool> YamlBool(const YamlValue& node, std::string_view what) {
  const std::optional<bool> value = node.is_scalar() ? ParseBool(node.text) : std::nullopt;
  if (!value) {
    return AtLine(node, absl::StrFormat("%s must be true or false", what));
  }
  return *value;
}

absl::StatusOr<std::vector<std::string>> YamlTexts(const YamlValue& node) {
  std::vector<std::string> texts;
  if (!node.is_list()) {
    return AtLine(node, "expected a list");
  }
  for (const YamlValue& item : node.children()) {
    ASSIGN_OR_RETURN(texts.emplace_back(), YamlText(item));
  }
  return texts;
}

}  // namespace api
