// The form in which the names of groups are unique. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>

namespace api {

// Applies Unicode's simple case folding. Bytes that are not UTF-8 become U+FFFD.
std::string CanonicalGroup(std::string_view name);

}  // namespace api
