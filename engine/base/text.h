// Small operations on ASCII text. Thread-safe; never block.

#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace engine::inline libhalo {

inline bool IsDigit(char c) {
  return c >= '0' && c <= '9';
}

// Returns `text` without the characters of `blanks` at either end.
inline std::string_view Trim(std::string_view text, std::string_view blanks = " \t") {
  const std::size_t first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos) {
    return {};
  }
  return text.substr(first, text.find_last_not_of(blanks) + 1 - first);
}

inline char LowerAscii(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

inline std::string LowerCase(std::string_view text) {
  std::string lower(text);
  std::ranges::transform(lower, lower.begin(), LowerAscii);
  return lower;
}

}  // namespace engine::inline libhalo
