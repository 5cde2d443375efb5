// Writes a double as JSON responses show it. Thread-safe; never blocks.

#pragma once

#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <string>
#include <string_view>

#include "engine/base/check.h"

namespace engine::inline libhalo {
namespace json_number {

// Lays `digits` (no point) out as ECMAScript does, with the decimal point after `point` digits.
inline void AppendFixed(std::string_view digits, int point, std::string& out) {
  const int count = static_cast<int>(digits.size());
  if (point <= 0) {
    out += "0.";
    out.append(static_cast<std::size_t>(-point), '0');
    out += digits;
  } else if (point >= count) {
    out += digits;
    out.append(static_cast<std::size_t>(point - count), '0');
  } else {
    out += digits.substr(0, static_cast<std::size_t>(point));
    out.push_back('.');
    out += digits.substr(static_cast<std::size_t>(point));
  }
}

inline void AppendWithExponent(std::string_view digits, int exponent, std::string& out) {
  out.push_back(digits.front());
  if (digits.size() > 1) {
    out.push_back('.');
    out += digits.substr(1);
  }
  out += exponent < 0 ? "e-" : "e+";
  out += std::to_string(std::abs(exponent));
}

}  // namespace json_number

// Appends the shortest digits that read back as `number`. Uses an exponent only below 1e-6 and
// beyond the range of 64-bit integers. REQUIRES: `number` is finite.
inline void AppendJsonNumber(double number, std::string& out) {
  ENGINE_CHECK(std::isfinite(number));
  if (number == 0) {
    out.push_back('0');  // Also -0.
    return;
  }
  // The shortest digits that give the same double back: [-]d[.ddd]e[+-]dd.
  std::array<char, 32> text;
  const auto end = std::to_chars(text.data(), text.data() + text.size(), std::abs(number),
                                 std::chars_format::scientific)
                       .ptr;
  const std::string_view scientific(text.data(), static_cast<std::size_t>(end - text.data()));
  const std::size_t mark = scientific.find('e');
  std::string digits(1, scientific.front());
  if (mark > 1) {
    digits += scientific.substr(2, mark - 2);
  }
  int exponent = 0;  // `from_chars` knows no plus sign.
  const std::size_t plus = scientific[mark + 1] == '+' ? 1 : 0;
  std::from_chars(text.data() + mark + 1 + plus, end, exponent);
  if (number < 0) {
    out.push_back('-');
  }
  constexpr double kTwoTo64 = 18446744073709551616.0;
  constexpr double kTwoTo63 = 9223372036854775808.0;
  // Negative integers have one bit less.
  const bool fits_integer = number < 0 ? number >= -kTwoTo63 : number < kTwoTo64;
  if (exponent >= -6 && fits_integer) {
    json_number::AppendFixed(digits, exponent + 1, out);
  } else {
    json_number::AppendWithExponent(digits, exponent, out);
  }
}

}  // namespace engine::inline libhalo
