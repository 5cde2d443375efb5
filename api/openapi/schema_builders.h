// These build the small schemas of which those in schemas.cc consist.

#pragma once

#include <initializer_list>
#include <string_view>

#include "api/common/json.h"

namespace api::schema_builders {

inline JsonObject Text(std::string_view description, std::size_t max_length = 0) {
  JsonObject text{{"type", "string"}, {"description", description}};
  if (max_length > 0) {
    text["maxLength"] = max_length;
  }
  return text;
}

inline JsonObject Time(std::string_view description) {
  return {{"type", "string"}, {"format", "date-time"}, {"description", description}};
}

inline JsonObject Integer(std::int64_t minimum, std::string_view description) {
  return {{"type", "integer"}, {"minimum", minimum}, {"description", description}};
}

inline JsonObject Choice(std::initializer_list<std::string_view> choices,
                         std::string_view description) {
  JsonObject schema = Text(description);
  schema["enum"] = JsonArray(choices.begin(), choices.end());
  return schema;
}

inline JsonObject ListOf(JsonObject item) {
  return {{"type", "array"}, {"items", std::move(item)}};
}

inline JsonObject ObjectOf(std::string_view description, JsonObject properties,
                           std::initializer_list<std::string_view> required) {
  JsonObject schema{{"type", "object"}, {"description", description}};
  if (required.size() > 0) {
    schema["required"] = JsonArray(required.begin(), required.end());
  }
  schema["properties"] = std::move(properties);
  return schema;
}

inline JsonObject AnyObject(std::string_view description) {
  return {{"type", "object"}, {"description", description}, {"additionalProperties", true}};
}

inline JsonObject TextMap(std::string_view description) {
  return {{"type", "object"},
          {"description", description},
          {"additionalProperties", JsonObject{{"type", "string"}}}};
}

}  // namespace api::schema_builders
