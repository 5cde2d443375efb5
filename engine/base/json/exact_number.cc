#include "engine/base/json/exact_number.h"

#include <charconv>
#include <cmath>
#include <cstdint>
#include <string_view>

#include <absl/strings/str_format.h>

#include "engine/base/json/canonical.h"
#include "engine/base/json/decimal.h"

namespace engine::inline libhalo {
namespace {

template <class Integer>
std::optional<JsonValue> IntegerValueOf(const std::string& text) {
  Integer integer = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), integer);
  if (error != std::errc() || end != text.data() + text.size()) {
    return std::nullopt;
  }
  return JsonValue(integer);
}

}  // namespace

std::optional<JsonValue> ExactNumber(const std::string& text, double nearest) {
  const std::optional<Decimal> sent = Decimal::Parse(text);
  // From 2^53 on, doubles no longer hold every integer.
  if (sent && std::abs(nearest) >= 0x1p53) {
    const auto small = IntegerValueOf<std::int64_t>(sent->ToText());
    if (auto integer = small ? small : IntegerValueOf<std::uint64_t>(sent->ToText())) {
      return integer;
    }
  }
  // C libraries print a double with 17 digits instead of the fewest that name it.
  if (sent != Decimal::Parse(CanonicalJson(nearest)) &&
      (text.find('.') == std::string::npos ||
       sent != Decimal::Parse(absl::StrFormat("%.16e", nearest)))) {
    return std::nullopt;
  }
  return JsonValue(nearest);
}

}  // namespace engine::inline libhalo
