// SpecSchemas: what each kind of resource demands of its spec.
//
// From the deployer's OpenAPI document: a kind's `spec_schema_name` is the name of a schema in its
// components. Kinds without one accept any object. docs/schemas.md.
//
// Thread-compatible; never blocks. Copies share what was compiled.

#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include "api/spec_schema/spec_schema.h"
#include "projections/registry.h"

namespace api {

class OpenApiDocument;

class SpecSchemas {
 public:
  // Every kind accepts any object.
  SpecSchemas() = default;

  // Reads the document and compiles the schemas that kinds name. Fails with kInvalidArgument when
  // it is no OpenAPI document, and when such a schema is missing or cannot be applied whole. The
  // message has a line for each fault. Only the schemas of stock kinds may be missing.
  static absl::StatusOr<SpecSchemas> Create(const std::string& document,
                                            const projections::Registry& registry);

  // Every schema that a kind names is missing. Fails as Create does.
  static absl::StatusOr<SpecSchemas> WithoutDocument(const projections::Registry& registry);

  // Null: any object.
  const std::string* NameFor(std::string_view kind) const;
  std::shared_ptr<const SpecSchema> Find(std::string_view kind) const;
  void Set(const std::string& kind, std::string name, std::shared_ptr<const SpecSchema> schema);

  // What is wrong with the spec of a resource of this kind; empty: nothing. Paths start with
  // `spec`.
  std::vector<SchemaError> Check(std::string_view kind, const JsonValue& spec) const;

  // The optional schemas of stock kinds that no document has.
  const std::vector<std::string>& missing() const { return missing_; }
  // Each text names a kind, and a rule that is probably a mistake.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  struct Schema {
    std::string name;
    std::shared_ptr<const SpecSchema> schema;
  };

  // `document` may be null.
  static absl::StatusOr<SpecSchemas> From(const OpenApiDocument* document,
                                          const projections::Registry& registry);

  absl::flat_hash_map<std::string, Schema> by_kind_;
  std::vector<std::string> missing_;
  std::vector<std::string> warnings_;
};

}  // namespace api
