// Reads JSON members leniently; json_fields.h is the strict reader. Thread-safe; never blocks.

#pragma once

#include "api/common/json.h"

namespace api {

// `path` is member names joined by dots; the empty path is `value` itself. A field that is missing
// or has another type reads as null, empty, zero or false.
const JsonValue& ValueAt(const JsonValue& value, std::string_view path);
const JsonObject& MapAt(const JsonValue& value, std::string_view path);
const JsonArray& ListAt(const JsonValue& value, std::string_view path);
std::string TextAt(const JsonValue& value, std::string_view path);
std::string TextOr(const JsonValue& value, std::string_view path, std::string_view if_empty);
std::vector<std::string> NamesAt(const JsonValue& value, std::string_view path);
double NumberAt(const JsonValue& value, std::string_view path);
bool FlagAt(const JsonValue& value, std::string_view path);

}  // namespace api
