// Turns YAML into documents by the field table. Thread-safe; never blocks. All functions fail with
// kInvalidArgument and name the file, the line and the field, but never a field's value.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/policy/document.h"
#include "api/policy/fields.h"
#include "api/policy/yaml_tree.h"

namespace api::policy {

// Reads the first document of halos.yaml. `total` is as for ParseYaml.
absl::StatusOr<Document> DecodeRoot(std::string_view text, YamlSize& total);

// Reads all documents of any other file.
absl::StatusOr<std::vector<Document>> DecodeFile(const std::string& file, std::string_view text,
                                                 YamlSize& total);

// Reads a document that a program made. Unknown fields are dropped. Errors name `source`.
absl::StatusOr<Document> DecodeJson(std::string_view source, const Field& record,
                                    const JsonValue& json);

}  // namespace api::policy
