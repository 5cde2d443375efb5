// Finds the members of a request's body in any case, as Go's decoder does for HyperFleet. The exact
// spelling wins. Thread-safe; never blocks.

#pragma once

#include <algorithm>
#include <string_view>

#include "api/common/json.h"
#include "api/common/shortened.h"
#include "api/http/request.h"
#include "api/resources/problems.h"

namespace api {

inline const JsonValue* FindInAnyCase(const JsonObject& object, std::string_view name) {
  if (const JsonValue* exact = object.if_contains(name)) {
    return exact;
  }
  for (const auto& member : object) {
    if (EqualsIgnoreCase(member.key(), name)) {
      return &member.value();
    }
  }
  return nullptr;
}

// Treats a member that is null as absent.
inline const JsonValue* PresentInAnyCase(const JsonObject& object, std::string_view name) {
  const JsonValue* value = FindInAnyCase(object, name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

// Refuses the first member that is not in `known`. `path` leads to the object, and ends with a dot.
template <class Names = std::initializer_list<std::string_view>>
std::optional<Problem> RefuseUnknownMembers(const JsonObject& object, const std::string& path,
                                            const Names& known) {
  for (const auto& member : object) {
    if (std::ranges::none_of(known, [&member](std::string_view name) {
          return EqualsIgnoreCase(member.key(), name);
        })) {
      const std::string field = path + ShortenedToBytes(member.key(), 100);
      return FieldProblem(field, "unknown member " + field + "; correct or remove it", "");
    }
  }
  return std::nullopt;
}

// `field` is the name of the member as an answer shows it; an absent one leaves `text` as it is.
inline std::optional<Problem> ReadText(const JsonObject& object, std::string_view key,
                                       std::string_view field, std::string& text) {
  const JsonValue* value = PresentInAnyCase(object, key);
  if (value == nullptr) {
    return std::nullopt;
  }
  if (!value->is_string()) {
    return FieldProblem(field, std::string(field) + " must be a string", "format");
  }
  text = ViewOf(value->get_string());
  return std::nullopt;
}

}  // namespace api
