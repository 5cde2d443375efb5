// JsonOfYaml: a YAML document as the JSON it stands for.
//
// Plain scalars are read by YAML 1.2's core schema: null, true, false and numbers; quoted ones and
// everything else are texts. Refused: a key that is there twice or is no scalar, merge keys (`<<`),
// a second document, nesting beyond 64, and more than 200,000 values or 32 MiB of text once aliases
// stand for what they name, so a small text cannot become a huge document.
//
// A schema keyword that takes a boolean or a number accepts every YAML spelling (`yes`, `off`,
// `0x10`, `1_000`). Elsewhere those stay texts, as `enum: [on, off]` needs.
//
// Thread-safe; never blocks.

#pragma once

#include <cstddef>
#include <string>

#include <absl/status/statusor.h>
#include <yaml-cpp/yaml.h>

#include "api/common/json.h"

namespace api {

inline constexpr std::size_t kMaxYamlValues = 200'000;
inline constexpr std::size_t kMaxYamlTextBytes = std::size_t{32} << 20;

// Returns the only document of `text`, or a null node if there is none. Use it in place of
// YAML::LoadAll, which never ends on a stray comma. Throws YAML::Exception, also for anything
// behind the first document.
YAML::Node LoadOneYamlDocument(const std::string& text);

// Fails with kInvalidArgument, naming the line.
absl::StatusOr<JsonValue> JsonOfYaml(const std::string& text);

}  // namespace api
