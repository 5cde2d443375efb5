// Reads and writes the JSON form of a kind: an item of `entities` with its `schema`
// (docs/fleet/kinds.md). Thread-safe; never blocks, but a large schema takes long to compile.

#pragma once

#include "api/spec_schema/spec_schema.h"
#include "projections/registry.h"

namespace api {

// A schema records the group of its CRD in this extension.
inline constexpr char kCrdGroupKeyword[] = "x-halo-crd-group";

struct KindDefinition {
  // Fails with kInvalidArgument. Registry::Create checks the descriptor against the other kinds.
  static absl::StatusOr<KindDefinition> Parse(std::string_view text);
  // Equal definitions give equal JSON, whichever defaults their texts spelled out.
  JsonObject ToJson() const;

  projections::EntityDescriptor descriptor;
  std::shared_ptr<const SpecSchema> schema;  // Without one, a spec may be any object.
};

// An empty text is no delay. Fails with kInvalidArgument.
absl::StatusOr<std::chrono::seconds> ParseDeletionDelay(std::string_view text);

}  // namespace api
