// Accessors for parsed JSON. Thread-safe; never block.

#pragma once

#include <string>
#include <string_view>

#include "engine/base/json/parser.h"

namespace engine::inline libhalo {

// A member's text; empty when it is not there or no text.
inline std::string TextIn(const JsonObject& object, std::string_view member) {
  const JsonValue* value = object.if_contains(member);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

// A member that is there and not null.
inline const JsonValue* Present(const JsonObject& object, std::string_view key) {
  const JsonValue* value = object.if_contains(key);
  return value == nullptr || value->is_null() ? nullptr : value;
}

// REQUIRES: `text` is a string.
inline std::string_view ViewOf(const JsonValue& text) {
  return {text.get_string().data(), text.get_string().size()};
}

inline std::string_view ViewOf(const boost::json::string& text) {
  return {text.data(), text.size()};
}

}  // namespace engine::inline libhalo
