// Converts a JSON number without changing its value. Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>

#include "engine/base/json/parser.h"

namespace engine::inline libhalo {

// Returns the 64-bit integer that `text` names, or the double that it names in its shortest form or
// with 17 digits; otherwise nothing. REQUIRES: `text` is a JSON number and `nearest` is the finite
// double nearest to it.
std::optional<JsonValue> ExactNumber(const std::string& text, double nearest);

}  // namespace engine::inline libhalo
