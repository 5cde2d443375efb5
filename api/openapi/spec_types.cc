#include "api/openapi/spec_types.h"

#include "api/spec_schema/shape.h"
#include "api/spec_schema/values.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// A deeper schema becomes a component, because `halo` parses only 64 levels of JSON.
constexpr int kMaxInlineDepth = 6;

void PutCount(std::string_view key, std::optional<std::size_t> count, JsonObject& schema) {
  if (count && std::in_range<std::int32_t>(*count)) {
    schema[key] = static_cast<std::int64_t>(*count);
  }
}

void PutBound(std::string_view key, std::string_view exclusive_key,
              const std::vector<Bound>& bounds, JsonObject& schema) {
  if (!bounds.empty()) {
    schema[key] = bounds.front().limit;
    if (bounds.front().exclusive) {
      schema[exclusive_key] = true;
    }
  }
}

JsonObject ScalarType(const SchemaNode& node, std::string_view type) {
  JsonObject schema{{"type", type}};
  if (type == "string") {
    PutCount("minLength", node.scalar.min_length, schema);
    PutCount("maxLength", node.scalar.max_length, schema);
  } else if (type != "boolean") {
    PutBound("minimum", "exclusiveMinimum", node.scalar.minimums, schema);
    PutBound("maximum", "exclusiveMaximum", node.scalar.maximums, schema);
  }
  if (node.scalar.format != Format::kAny) {
    schema["format"] = FormatName(node.scalar.format);
  }
  return schema;
}

// Lists the allowed values that have the schema's type.
void PutEnum(const SchemaNode& node, JsonObject& schema) {
  const std::string type = TextIn(schema, "type");
  JsonArray values;
  for (const JsonValue& value : node.constant ? std::vector<JsonValue>(1, *node.constant)
                                              : node.allowed.value_or(std::vector<JsonValue>())) {
    if (type.empty() || (value.is_string() && type == "string") ||
        (value.is_bool() && type == "boolean") ||
        (value.is_number() && (type == "number" || (type == "integer" && IsWhole(value))))) {
      values.push_back(value);
    }
  }
  if (!values.empty() && AllDiffer(values) &&
      std::ranges::all_of(values, &JsonValue::is_primitive)) {
    schema["enum"] = std::move(values);
  }
}

JsonObject CombinedAs(std::string_view keyword, JsonArray parts) {
  return parts.empty()       ? JsonObject()
         : parts.size() == 1 ? std::move(parts.front().as_object())
                             : JsonObject{{keyword, std::move(parts)}};
}

JsonObject OnlyNull() {
  return {{"type", "string"}, {"nullable", true}, {"enum", JsonArray(1, nullptr)}};
}

JsonObject OrNull(JsonObject schema) {
  if (!schema.contains("type")) {
    return schema.empty() ? schema : CombinedAs("anyOf", {schema, OnlyNull()});
  }
  schema["nullable"] = true;
  if (JsonValue* values = schema.if_contains("enum");
      values != nullptr && !values->as_array().back().is_null()) {
    values->as_array().emplace_back(nullptr);
  }
  return schema;
}

class SpecTypeWriter {
 public:
  SpecTypeWriter(const SchemaProgram& program, const std::string& name, UniqueNames& names)
      : program_(program), names_(names), name_of_{{program.root, name}}, pending_{program.root} {
    if (program.shapes != nullptr) {
      for (const Shape& shape : program.shapes->all) {
        defaulted_.insert(shape.defaulted.begin(), shape.defaulted.end());
        for (const NodeId id : shape.nodes) {
          shapes_of_[id].push_back(&shape);
        }
      }
    }
  }

  JsonObject Run() {
    JsonObject components;
    while (!pending_.empty()) {
      const NodeId id = pending_.back();
      pending_.pop_back();
      components[name_of_.at(id)] = Write(id, 0);
    }
    return components;
  }

 private:
  JsonObject Use(NodeId id, int depth) {
    if (!program_.nodes[id].is_shared && GUARD("openapi.spec-depth", depth < kMaxInlineDepth)) {
      return Write(id, depth + 1);
    }
    std::string& name = name_of_[id];
    if (name.empty()) {
      name = names_.Take(name_of_.at(program_.root) + "Part" + std::to_string(name_of_.size() - 1));
      pending_.push_back(id);
    }
    return Ref("schemas", name);
  }

  JsonObject Write(NodeId id, int depth) {
    const SchemaNode& node = program_.nodes[id];
    JsonArray parts = node.in_place ? Included(*node.in_place, depth) : JsonArray();
    // An open object beside the included schemas would let every misspelled field pass.
    const bool adds_nothing = !parts.empty() && node.types == kObjectType &&
                              (!node.object || node.object->properties.empty());
    if (JsonObject own = adds_nothing ? JsonObject() : OwnType(id, depth); !own.empty()) {
      parts.push_back(std::move(own));
    }
    JsonObject schema = CombinedAs("allOf", std::move(parts));
    return node.nullable ? OrNull(std::move(schema)) : std::move(schema);
  }

  JsonArray Included(const InPlaceRules& rules, int depth) {
    JsonArray parts;
    const auto add = [&parts](JsonObject part) {
      if (!part.empty()) {
        parts.push_back(std::move(part));
      }
    };
    if (rules.ref != kNoNode) {
      add(Use(rules.ref, depth));
    }
    for (const NodeId id : rules.all_of) {
      add(Use(id, depth));
    }
    // Loosened alternatives may overlap, so `oneOf` becomes `anyOf`.
    for (const auto* list : {&rules.any_of, &rules.one_of}) {
      JsonArray alternatives;
      for (const NodeId id : *list) {
        alternatives.push_back(Use(id, depth));
      }
      if (std::ranges::any_of(alternatives,
                              [](const JsonValue& one) { return !one.as_object().empty(); })) {
        add(CombinedAs("anyOf", std::move(alternatives)));
      }
    }
    return parts;
  }

  JsonObject OwnType(NodeId id, int depth) {
    const SchemaNode& node = program_.nodes[id];
    if (node.types == kAnyType) {
      JsonObject schema;
      if (node.object && !node.object->properties.empty()) {
        schema = ObjectType(id, depth);
        schema.erase("type");
      }
      PutEnum(node, schema);
      return schema;
    }
    JsonArray types;
    if ((node.types & kObjectType) != 0) {
      types.push_back(ObjectType(id, depth));
    }
    if ((node.types & kArrayType) != 0) {
      types.push_back(ArrayType(node.array.value_or(ArrayRules()), depth));
    }
    const char* const number = (node.types & kNumberType) != 0 ? "number" : "integer";
    for (const auto& [bit, name] :
         {std::pair(kIntegerType, number), std::pair(kStringType, "string"),
          std::pair(kBooleanType, "boolean")}) {
      if ((node.types & bit) != 0) {
        PutEnum(node, types.emplace_back(ScalarType(node, name)).as_object());
      }
    }
    JsonObject schema = types.empty() ? OnlyNull() : CombinedAs("anyOf", std::move(types));
    return (node.types & kNullType) != 0 ? OrNull(std::move(schema)) : std::move(schema);
  }

  JsonObject ArrayType(const ArrayRules& rules, int depth) {
    const bool is_uniform = rules.rest != kNoNode && rules.prefix.empty();
    JsonObject schema{{"type", "array"},
                      {"items", is_uniform ? Use(rules.rest, depth) : JsonObject()}};
    PutCount("minItems", rules.min_items, schema);
    PutCount("maxItems", rules.max_items, schema);
    return schema;
  }

  JsonObject ObjectType(NodeId id, int depth) {
    const ObjectRules rules = program_.nodes[id].object.value_or(ObjectRules());
    const std::set<std::string_view> demanded(rules.required.begin(), rules.required.end());
    JsonObject schema{{"type", "object"}};
    JsonObject properties;
    JsonArray required;
    for (const auto& [name, property] : rules.properties) {
      properties[name] = Use(property, depth);
      if (demanded.contains(name) && !MayGetDefault(id, name)) {
        required.emplace_back(name);
      }
    }
    if (rules.additional != kNoNode && rules.patterns.empty()) {
      schema["additionalProperties"] = program_.nodes[rules.additional].never
                                           ? JsonValue(false)
                                           : JsonValue(Use(rules.additional, depth));
    } else if (properties.empty() || !rules.patterns.empty() ||
               program_.nodes[id].expects_unknown) {
      schema["additionalProperties"] = true;
    }
    if (!required.empty()) {
      schema["required"] = std::move(required);
    }
    if (!properties.empty()) {
      schema["properties"] = std::move(properties);
    }
    return schema;
  }

  // An alternative has no shape, but the object around it may give the default.
  bool MayGetDefault(NodeId id, const std::string& name) const {
    const auto shapes = shapes_of_.find(id);
    return shapes == shapes_of_.end()
               ? defaulted_.contains(name)
               : std::ranges::any_of(shapes->second, [&name](const Shape* shape) {
                   return !shape->Member(name)->default_value.is_null();
                 });
  }

  const SchemaProgram& program_;
  UniqueNames& names_;
  std::map<NodeId, std::string> name_of_;
  std::vector<NodeId> pending_;
  std::map<NodeId, std::vector<const Shape*>> shapes_of_;
  std::set<std::string_view> defaulted_;
};

}  // namespace

JsonObject SpecComponents(const SpecSchema& schema, const std::string& name, UniqueNames& names) {
  return SpecTypeWriter(schema.program(), name, names).Run();
}

}  // namespace api
