// Decodes one character of UTF-8. Thread-safe; never blocks.

#pragma once

#include <cstdint>
#include <string_view>

#include <unicode/utf8.h>

namespace api {

// Returns U+FFFD if `text` does not begin with valid UTF-8. REQUIRES: `text` is not empty.
inline std::uint32_t FirstCodePoint(std::string_view text) {
  const auto* const bytes = reinterpret_cast<const std::uint8_t*>(text.data());
  std::size_t at = 0;
  UChar32 code = 0;
  // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): the condition is inside the macro of ICU.
  U8_NEXT_OR_FFFD(bytes, at, text.size(), code);
  return static_cast<std::uint32_t>(code);
}

}  // namespace api
