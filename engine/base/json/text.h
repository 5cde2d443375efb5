// AppendJsonText: a JSON string with its quotes, in the shortest spelling (RFC 8785 3.2.2.2).
//
// `\b \t \n \f \r \" \\` have their two-character escapes, other controls `\u00xx`; everything
// else stands for itself. Bytes that are not UTF-8 become U+FFFD. Thread-safe; never blocks.

#pragma once

#include <array>
#include <charconv>
#include <string>
#include <string_view>

namespace engine::inline libhalo {

void AppendJsonText(std::string_view text, std::string& out);
// The same with every control character as `\u00xx`, as logs and resource documents have them.
void AppendJsonString(std::string_view text, std::string& out);

// Appends the decimal digits of `number`.
template <class Integer>
void AppendInteger(Integer number, std::string& out) {
  std::array<char, 24> digits;
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
  out.append(digits.data(), end);
}

}  // namespace engine::inline libhalo
