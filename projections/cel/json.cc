#include "projections/cel/json.h"

#include <cmath>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/json/number.h"
#include "engine/base/json/parser.h"
#include "engine/base/json/text.h"
#include "engine/base/status_macros.h"
#include "projections/cel/conversions.h"

namespace projections::cel {
namespace {

Value FromJson(const engine::JsonValue& json) {
  if (const auto* object = json.if_object()) {
    Value::Map map;
    for (const auto& member : *object) {
      map.emplace(member.key(), FromJson(member.value()));
    }
    return Value(std::move(map));
  }
  if (const auto* array = json.if_array()) {
    Value::List list;
    for (const engine::JsonValue& element : *array) {
      list.push_back(FromJson(element));
    }
    return Value(std::move(list));
  }
  if (json.is_number()) {
    const Value real(json.to_number<double>());
    const Value exact = json.is_int64()    ? Value(json.get_int64())
                        : json.is_uint64() ? Value(json.get_uint64())
                                           : real;
    return Compare(exact, real) == std::weak_ordering::equivalent ? real : exact;
  }
  if (json.is_string()) {
    return Value(std::string(json.get_string()));
  }
  return json.is_bool() ? Value(json.get_bool()) : Value();
}

}  // namespace

absl::Status AppendJson(const Value& value, std::size_t limit, std::string& out) {
  const char* comma = "";
  switch (value.kind()) {
    case Value::Kind::kNull:
      out += "null";
      break;
    case Value::Kind::kBool:
      out += value.boolean() ? "true" : "false";
      break;
    case Value::Kind::kInt:
      engine::AppendInteger(value.integer(), out);
      break;
    case Value::Kind::kUint:
      engine::AppendInteger(value.natural(), out);
      break;
    case Value::Kind::kDouble:
      if (!std::isfinite(value.real())) {
        return absl::InvalidArgumentError("JSON cannot represent this number");
      }
      engine::AppendJsonNumber(value.real(), out);
      break;
    case Value::Kind::kText:
      engine::AppendJsonString(value.text(), out);
      break;
    case Value::Kind::kList:
      out += '[';
      for (const Value& element : value.list()) {
        out += std::exchange(comma, ",");
        RETURN_IF_ERROR(AppendJson(element, limit, out));
      }
      out += ']';
      break;
    case Value::Kind::kMap:
      out += '{';
      for (const auto& [key, member] : value.map()) {
        out += std::exchange(comma, ",");
        if (DecodeKey(key).kind() != Value::Kind::kText) {
          return absl::InvalidArgumentError("the keys of JSON must be strings");
        }
        engine::AppendJsonString(key, out);
        out += ':';
        RETURN_IF_ERROR(AppendJson(member, limit, out));
      }
      out += '}';
      break;
    case Value::Kind::kOptional:
      return absl::InvalidArgumentError("JSON cannot represent an optional");
    case Value::Kind::kTimestamp:
      engine::AppendJsonString(*ScalarText(value), out);
      break;
    default:
      return absl::InvalidArgumentError(
          absl::StrFormat("JSON cannot represent %s", value.kind_name()));
  }
  return out.size() <= limit
             ? absl::OkStatus()
             : absl::InvalidArgumentError(absl::StrFormat("JSON of more than %d bytes", limit));
}

absl::StatusOr<Value> ValueOfJson(std::string_view json) {
  const engine::JsonParse parsed =
      engine::ParseJson(json, engine::JsonNumbers::kExact, /*allow_nul=*/true);
  if (!parsed.ok()) {
    return absl::InvalidArgumentError("not JSON: " + parsed.error.message);
  }
  return FromJson(*parsed.value);
}

absl::StatusOr<std::string> JsonOfValue(const Value& value, std::size_t limit) {
  std::string out;
  RETURN_IF_ERROR(AppendJson(value, limit, out));
  return out;
}

}  // namespace projections::cel
