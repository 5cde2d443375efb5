// Converts a JSON number without changing its value. Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>

#include "api/json/parser.h"

namespace api {

// Returns an integer or a double whose canonical form has the same value as `text`, or nothing if
// there is none. REQUIRES: `text` is a JSON number and `nearest` is the finite double nearest to
// it.
std::optional<JsonValue> ExactNumber(const std::string& text, double nearest);

}  // namespace api
