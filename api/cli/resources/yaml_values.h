// Gives the values of a YAML tree their types, by the core schema of YAML 1.2. Thread-safe; never
// blocks.

#pragma once

#include "api/policy/yaml_tree.h"

namespace api::cli::resources {

enum class Scalars {
  kText,  // Every scalar keeps its spelling.
  // A bare scalar may be a number or a boolean. It is refused if YAML 1.1 reads it differently, or
  // if it would lose digits.
  kTyped,
  kSchema,  // It is kTyped, but a bound may end in zeros, as in `minimum: 0.0`.
};

// Fails with kInvalidArgument, naming `file`, the line and the field, but never the value. `path`
// is that of `node` in its document.
absl::StatusOr<JsonValue> ValueOfYaml(std::string_view file, const policy::YamlNode& node,
                                      Scalars scalars, const std::string& path = "");

}  // namespace api::cli::resources
