// Readers of YAML nodes that say the line of what they refuse.
//
// Pure functions; never block. Fail with kInvalidArgument. Included by the readers of the
// configuration file only.

#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "api/common/yaml.h"

namespace api {

// The members of a map, in order; refuses a key that is there twice, which the parser lets pass.
absl::StatusOr<std::vector<std::pair<std::string, YamlValue>>> YamlMembers(const YamlValue& map);

// A single value; null is the empty text.
absl::StatusOr<std::string> YamlText(const YamlValue& node);
absl::StatusOr<int> YamlNumber(const YamlValue& node);
// `what` is the key, for the message.
absl::StatusOr<bool> YamlBool(const YamlValue& node, std::string_view what);
absl::StatusOr<std::vector<std::string>> YamlTexts(const YamlValue& node);

}  // namespace api
