// JsonOfYaml: a YAML document as the JSON it stands for.
//
// Plain scalars are read by YAML 1.2's core schema: null, true, false and numbers; quoted ones and
// everything else are texts. Refused: a key that is there twice or is no scalar, merge keys (`<<`),
// a second document, and what exceeds the limits of api/common/yaml.h.
//
// A schema keyword that takes a boolean or a number accepts every YAML spelling (`yes`, `off`,
// `0x10`, `1_000`). Elsewhere those stay texts, as `enum: [on, off]` needs.
//
// Thread-safe; never blocks.

#pragma once

#include <string>

#include <absl/status/statusor.h>

#include "api/common/json.h"

namespace api {

// Fails with kInvalidArgument, naming the line.
absl::StatusOr<JsonValue> JsonOfYaml(const std::string& text);

}  // namespace api
