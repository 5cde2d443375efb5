// Parses JSON that is in the store. Thread-safe; never blocks.

#pragma once

#include <string_view>

#include "api/common/json.h"

namespace api {

// Returns null if the text is no JSON. Unlike a request's body, imported text may have U+0000.
inline JsonValue ParseStoredJson(std::string_view text) {
  return ParseJson(text, JsonNumbers::kNearest, /*allow_nul=*/true).value.value_or(nullptr);
}

}  // namespace api
