#include "api/json/exact_number.h"

#include <charconv>
#include <cmath>
#include <cstdint>
#include <string_view>

#include <absl/strings/str_format.h>

#include "api/json/canonical.h"
#include "engine/base/text.h"

namespace api {
namespace {

// Two numbers of about the same size are equal if their significant digits are.
std::string SignificantDigits(std::string_view number) {
  std::string digits(number.substr(0, number.find_first_of("eE")));
  std::erase(digits, '.');
  return std::string(engine::Trim(digits, "-0"));
}

template <class Integer>
std::optional<JsonValue> IntegerValueOf(const std::string& text) {
  Integer integer = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), integer).ec != std::errc()) {
    return std::nullopt;
  }
  return JsonValue(integer);
}

// Returns the 64-bit integer near `nearest` that has these significant digits, if there is one.
std::optional<JsonValue> IntegerWithDigits(std::string digits, double nearest) {
  const std::string rounded = absl::StrFormat("%.0f", std::abs(nearest));
  // Rounding adds a digit when it carries 99..9 over to 100..0.
  const bool carried = digits.front() == '9' && rounded.front() == '1';
  const std::size_t length = rounded.size() - (carried ? 1 : 0);
  if (digits.size() > length) {
    return std::nullopt;
  }
  digits.resize(length, '0');
  digits.insert(0, nearest < 0 ? "-" : "");
  const std::optional<JsonValue> small = IntegerValueOf<std::int64_t>(digits);
  return small ? small : IntegerValueOf<std::uint64_t>(digits);
}

}  // namespace

std::optional<JsonValue> ExactNumber(const std::string& text, double nearest) {
  const std::string digits = SignificantDigits(text);
  // From 2^53 on, doubles no longer hold every integer.
  if (std::abs(nearest) >= 0x1p53) {
    if (std::optional<JsonValue> integer = IntegerWithDigits(digits, nearest)) {
      return integer;
    }
  }
  // C libraries print a double with 17 digits instead of the fewest that name it.
  if (digits != SignificantDigits(CanonicalJson(nearest)) &&
      (text.find('.') == std::string::npos ||
       digits != SignificantDigits(absl::StrFormat("%.16e", nearest)))) {
    return std::nullopt;
  }
  return JsonValue(nearest);
}

}  // namespace api
