// Converts wide text to UTF-8. Thread-safe.

#pragma once

#include <optional>
#include <string>

namespace api {

// Returns nothing if `bytes` is not valid in `encoding`, a form of UTF-16 or UTF-32.
std::optional<std::string> ConvertToUtf8(std::string bytes, const char* encoding);

}  // namespace api
