// Decodes the escapes of URLs (RFC 3986, 2.1). Thread-safe; never blocks.

#pragma once

#include <charconv>
#include <string>
#include <string_view>

namespace engine::inline libhalo {

struct PercentDecoded {
  std::string bytes;
  bool is_valid = true;  // A `%` without two hex digits stays in `bytes`, and makes this false.
};

// Each `+` becomes `plus`, because it stands for a space in a query.
inline PercentDecoded DecodePercents(std::string_view text, char plus = '+') {
  PercentDecoded out;
  out.bytes.reserve(text.size());
  for (std::size_t at = 0; at < text.size(); ++at) {
    unsigned char byte = 0;
    const char* const digits = text.data() + at + 1;
    if (text[at] == '%' && text.size() - at > 2 &&
        std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      out.bytes += static_cast<char>(byte);
      at += 2;
    } else {
      out.bytes += text[at] == '+' ? plus : text[at];
      out.is_valid = out.is_valid && text[at] != '%';
    }
  }
  return out;
}

}  // namespace engine::inline libhalo
