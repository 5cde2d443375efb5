// Implements Kubernetes' quantities, such as `1.5Gi`. A quantity holds a number of billionths in
// two halves of 64 bits.

#include <algorithm>

#include "engine/base/status_macros.h"
#include "projections/cel/conversions.h"
#include "projections/cel/library.h"

namespace projections::cel {
namespace {

__extension__ using Nanos = __int128;
constexpr Nanos kNanosPerUnit = 1'000'000'000;

absl::Status BadQuantity() {
  return absl::InvalidArgumentError("the quantity is invalid or out of range");
}

Value QuantityValue(Nanos nanos) {
  return Value::Opaque(kQuantityType,
                       {IntValue(nanos >> 64), Value(static_cast<std::uint64_t>(nanos))});
}

Nanos NanosOf(const Value& value) {
  if (value.kind() == Value::Kind::kInt) {
    return value.integer() * kNanosPerUnit;
  }
  return (Nanos{value.fields()[0].integer()} << 64) | value.fields()[1].natural();
}

struct Scale {
  std::int64_t tens = 0;
  std::size_t twos = 0;
};

absl::StatusOr<Scale> ScaleOf(std::string_view suffix) {
  constexpr std::int64_t kMaxExponent = 100;
  if (suffix.empty()) {
    return Scale{};
  }
  const std::size_t decimal = std::string_view("num kMGTPE").find(suffix[0]);
  if (suffix.size() == 1 && suffix != " " && decimal != std::string_view::npos) {
    return Scale{.tens = 3 * static_cast<std::int64_t>(decimal) - 9};
  }
  const std::size_t binary = std::string_view("KMGTPE").find(suffix[0]);
  if (suffix.substr(1) == "i" && binary != std::string_view::npos) {
    return Scale{.twos = 10 * (binary + 1)};
  }
  const Outcome exponent = ParseNumber<std::int64_t>(suffix.substr(1));
  if ((suffix[0] != 'e' && suffix[0] != 'E') || !exponent.ok() ||
      exponent->integer() < -kMaxExponent || exponent->integer() > kMaxExponent) {
    return BadQuantity();
  }
  return Scale{.tens = exponent->integer()};
}

// Kubernetes reads a quantity without digits, such as `Ki`, as zero.
Outcome ParseQuantity(std::string_view text) {
  if (text.empty()) {
    return BadQuantity();
  }
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative || text.starts_with('+') ? 1 : 0);
  std::string_view fraction = text.substr(0, text.find_first_not_of("0123456789."));
  ASSIGN_OR_RETURN(const Scale scale, ScaleOf(text.substr(fraction.size())));
  std::string digits(TakeUntil(fraction, '.'));
  digits += fraction;
  std::int64_t tens = scale.tens + 9 - std::ssize(fraction);
  digits.append(static_cast<std::size_t>(std::max<std::int64_t>(tens, 0)), '0');
  Nanos nanos = 0;
  for (const char digit : digits) {
    if (digit == '.' || nanos >> 123 != 0) {
      return BadQuantity();
    }
    nanos = nanos * 10 + (digit - '0');
  }
  if (nanos >> (127 - scale.twos) != 0) {
    return BadQuantity();
  }
  nanos <<= scale.twos;
  // Kubernetes rounds away from zero, and caps a binary quantity at the largest int.
  for (; tens < 0 && nanos > 1; ++tens) {
    nanos = (nanos - 1) / 10 + 1;
  }
  if (scale.twos > 0) {
    nanos = std::min(nanos, INT64_MAX * kNanosPerUnit);
  }
  return QuantityValue(is_negative ? -nanos : nanos);
}

Outcome AsInteger(const Args& args) {
  const Nanos nanos = NanosOf(args[0]);
  const auto whole = static_cast<std::int64_t>(nanos / kNanosPerUnit);
  if (whole * kNanosPerUnit != nanos) {
    return absl::InvalidArgumentError("the quantity is not an int");
  }
  return Value(whole);
}

Outcome AddQuantities(const Args& args) {
  const Nanos a = NanosOf(args[0]);
  const Nanos b = NanosOf(args[1]);
  Nanos result = 0;
  if (args.function == ".add" ? __builtin_add_overflow(a, b, &result)
                              : __builtin_sub_overflow(a, b, &result)) {
    return BadQuantity();
  }
  return QuantityValue(result);
}

Outcome Sign(const Args& args) {
  return IntValue(std::clamp<Nanos>(NanosOf(args[0]), -1, 1));
}

Outcome OrderQuantities(const Args& args) {
  return OrderResult(args, NanosOf(args[0]) <=> NanosOf(args[1]));
}

}  // namespace

Library QuantityLibrary() {
  return {
      {"quantity", "s", Parsed<ParseQuantity>},
      {"isQuantity", "s", Parses<ParseQuantity>},
      {"sign", "Q", Sign},
      {".sign", "Q", Sign},
      {".asInteger", "Q", AsInteger},
      {".isInteger", "Q", [](const Args& args) -> Outcome { return Value(AsInteger(args).ok()); }},
      {".asApproximateFloat", "Q",
       [](const Args& args) -> Outcome {
         return Value(static_cast<double>(static_cast<long double>(NanosOf(args[0])) / 1e9L));
       }},
      {".add", "QQ", AddQuantities},
      {".add", "Qi", AddQuantities},
      {".sub", "QQ", AddQuantities},
      {".sub", "Qi", AddQuantities},
      {".isLessThan", "QQ", OrderQuantities},
      {".isGreaterThan", "QQ", OrderQuantities},
      {".compareTo", "QQ", OrderQuantities},
  };
}

}  // namespace projections::cel
