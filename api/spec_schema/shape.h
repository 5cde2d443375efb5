// A Shape merges the schemas that always apply to one place of a spec, through `$ref` and `allOf`.
// It is what Kubernetes calls a structural schema: defaults, list types and validation rules follow
// it. Immutable once made, so thread-safe.

#pragma once

#include <deque>

#include "api/spec_schema/compiler.h"

namespace api {

struct ValidationRule;

enum class ListType { kAtomic, kSet, kMap };

struct Shape {
  // Returns null if the schema says nothing about this member.
  const Shape* Member(std::string_view name) const {
    const auto found = properties.find(name);
    return found == properties.end() ? additional : found->second;
  }
  // Whether CEL sees an object with fields, and not a map.
  bool has_fields() const { return !properties.empty() && additional == nullptr; }

  std::vector<NodeId> nodes;  // The outermost comes first.
  std::uint8_t types = kAnyType;
  bool is_nullable = false;
  bool is_embedded_resource = false;
  std::string format;

  std::map<std::string, const Shape*, std::less<>> properties;
  const Shape* additional = nullptr;
  const Shape* items = nullptr;

  JsonValue default_value;  // Null if there is none.
  std::size_t default_bytes = 0;
  std::vector<std::string_view> defaulted;  // The properties that have a default.
  ListType list_type = ListType::kAtomic;
  std::vector<std::string> list_keys;
  std::vector<std::shared_ptr<const ValidationRule>> rules;
};

struct SchemaShapes {
  const Shape& root() const { return all.front(); }

  std::deque<Shape> all;
  bool has_expressions = false;
  bool has_transition_rules = false;
};

// Sets `program.shapes`, and adds to its `unsupported` and `warnings`. `places` has one for each
// node. Fails with kInvalidArgument for a malformed keyword, an invalid default, or at a limit.
absl::Status CompileShapes(const std::vector<SchemaPlace>& places, SchemaDialect dialect,
                           SchemaProgram& program);

}  // namespace api
