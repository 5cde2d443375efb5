// The form in which user ids are compared. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>

namespace api {

// Trims white space, and lowers each character for which raising the result gives it back. So a
// lookalike, such as the Kelvin sign for K, stays another person. Other bytes are kept.
std::string CanonicalUser(std::string_view id);

}  // namespace api
