// Makes the JSON Schema. An editor reads a scalar by YAML 1.2, whereas the decoder reads it by the
// type of its field, so the schema lets a number stand for text and `yes` for true.

#include <cmath>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/quoting.h"
#include "api/policy/fields.h"
#include "api/policy/harnesses.h"
#include "api/policy/reference.h"

namespace api::policy {
namespace {

JsonObject SchemaOfValue(const Field& field, std::string_view actor);

JsonArray SchemaChoices(std::string_view words) {
  JsonArray choices;
  for (std::size_t at = words.find(", "); at != std::string_view::npos; at = words.find(", ")) {
    choices.emplace_back(words.substr(0, at));
    words.remove_prefix(at + 2);
  }
  choices.emplace_back(words);
  return choices;
}

// An editor offers `true` and `false` wherever they are allowed, so only some fields take them.
JsonObject SchemaOfText(const Field& field, bool takes_booleans) {
  JsonObject schema;
  if (!field.choices.empty()) {
    schema["enum"] = SchemaChoices(field.choices);
    return schema;
  }
  JsonArray types(1, "string");
  if (field.format == nullptr || RE2::FullMatch("1", field.format->pattern)) {
    types.emplace_back("number");
    if (takes_booleans) {
      types.emplace_back("boolean");
    }
  }
  schema["type"] = std::move(types);
  if (field.format != nullptr) {
    // Python's validators know no Unicode classes, so the schema allows everything beyond ASCII.
    schema["pattern"] =
        Substitute(absl::StrFormat("^(?:%s)$", field.format->pattern),
                   {{R"(\p{L})", R"(A-Za-z\u0080-\uffff)"}, {R"(\p{M})", ""}, {R"(\p{N})", "0-9"}});
    schema["patternErrorMessage"] = absl::StrFormat("It must be %s.", field.format->description);
  } else if (field.IsAlwaysRequired()) {
    schema["minLength"] = 1;
  }
  return schema;
}

JsonObject SchemaOfNumber(const Field& field) {
  JsonObject schema;
  schema["type"] = field.type == Field::Type::kInteger ? "integer" : "number";
  if (!std::isinf(field.min)) {
    schema["minimum"] = field.min;
  }
  if (!std::isinf(field.max)) {
    schema["maximum"] = field.max;
  }
  return schema;
}

JsonObject SchemaOfEither(const JsonObject& one, const JsonObject& other) {
  JsonObject schema;
  schema["anyOf"] = JsonArray{one, other};
  return schema;
}

JsonObject SchemaOfMember(const Field& field, std::string_view outer_actor) {
  const std::string_view actor = field.Actor(outer_actor);
  JsonObject schema;
  schema["description"] =
      actor.empty() ? std::string(field.about)
                    : absl::StrFormat("%s Halo only carries this to %s.", field.about, actor);
  for (const auto& keyword : SchemaOfValue(field, actor)) {
    schema[keyword.key()] = keyword.value();
  }
  if (!field.fallback.empty()) {
    schema["default"] = field.type == Field::Type::kText
                            ? JsonValue(field.fallback)
                            : ParseJson(field.fallback).value.value_or(nullptr);
  }
  return schema;
}

JsonObject SchemaOfRecord(const Field& record, std::string_view actor) {
  JsonObject properties;
  JsonArray required;
  for (const Field& member : record.members()) {
    properties[member.name] = SchemaOfMember(member.AsRead(), actor);
    if (member.IsAlwaysRequired()) {
      required.emplace_back(member.name);
    }
  }
  JsonObject schema = {{"type", "object"}, {"additionalProperties", record.Has(Field::kOpen)}};
  if (!required.empty()) {
    schema["required"] = std::move(required);
  }
  schema["properties"] = std::move(properties);
  return record.Has(Field::kShorthand)
             ? SchemaOfEither(SchemaOfValue(record.members().front(), actor), schema)
             : schema;
}

JsonObject SchemaOfMap(const Field& field, std::string_view actor) {
  JsonObject schema;
  schema["type"] = "object";
  if (field.Has(Field::kByHarness)) {
    JsonArray names;
    for (const Harness& harness : Harnesses()) {
      names.emplace_back(harness.name);
    }
    schema["propertyNames"].emplace_object()["enum"] = std::move(names);
  }
  schema["additionalProperties"] = field.type == Field::Type::kText
                                       ? SchemaOfText(field, /*takes_booleans=*/true)
                                       : SchemaOfValue(field.Element(), actor);
  return schema;
}

JsonObject SchemaOfValue(const Field& field, std::string_view actor) {
  if (field.shape == Field::Shape::kMap) {
    return SchemaOfMap(field, actor);
  }
  if (field.shape == Field::Shape::kList) {
    JsonObject schema = {{"type", "array"}, {"items", SchemaOfValue(field.Element(), actor)}};
    if (field.IsAlwaysRequired()) {
      schema["minItems"] = 1;
    }
    return schema;
  }
  switch (field.type) {
    case Field::Type::kText:
      return SchemaOfText(field, /*takes_booleans=*/false);
    case Field::Type::kTextOrList: {
      const JsonObject one = SchemaOfText(field, field.Has(Field::kLoginRule));
      return SchemaOfEither(one, {{"type", "array"}, {"items", one}});
    }
    case Field::Type::kFlag:
      return {{"type", JsonArray{"boolean", "string"}},
              {"pattern", "^(?:[yYnN]|[yY]es|YES|[nN]o|NO|[oO]n|ON|[oO]ff|OFF)$"},
              {"patternErrorMessage", "It must be true or false, without quotes."}};
    case Field::Type::kInteger:
    case Field::Type::kNumber:
      return SchemaOfNumber(field);
    case Field::Type::kRecord:
      return SchemaOfRecord(field, actor);
    case Field::Type::kAny:
      break;
  }
  return {};
}

// Only halos.yaml may lack its kind.
JsonObject SchemaBranchOfKind(const Field& record) {
  JsonObject condition;
  condition["properties"].emplace_object()["kind"].emplace_object()["const"] = record.name;
  if (&record != &RootRecord()) {
    condition["required"].emplace_array().emplace_back("kind");
  }
  return {{"if", std::move(condition)}, {"then", SchemaOfMember(record, "")}};
}

}  // namespace

JsonObject EditorSchema() {
  JsonArray kinds;
  JsonArray branches;
  const auto add = [&](const Field& record) {
    kinds.emplace_back(record.name);
    branches.push_back(SchemaBranchOfKind(record));
  };
  add(RootRecord());
  for (const Field& record : KindRecords().members()) {
    add(record);
  }
  JsonObject schema = {{"$schema", "http://json-schema.org/draft-07/schema#"},
                       {"$comment", "`halo policy schema` prints this file."},
                       {"title", "Halo policy"},
                       {"type", "object"}};
  schema["properties"].emplace_object()["kind"].emplace_object()["enum"] = std::move(kinds);
  schema["allOf"] = std::move(branches);
  return schema;
}

}  // namespace api::policy
