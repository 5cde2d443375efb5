#include "projections/cel/conversions.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include <absl/strings/escaping.h>
#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "engine/base/bytes.h"
#include "engine/base/status_macros.h"
#include "projections/cel/functions.h"
#include "projections/cel/json.h"
#include "projections/cel/library.h"
#include "projections/cel/wrong_kind.h"

namespace projections::cel {
namespace {

template <class Number>
Outcome FromText(const Args& args) {
  RETURN_IF_ERROR(args.budget.SpendOverhead(ByteLength(args[0]) / kBytesPerStep));
  return ParseNumber<Number>(args[0].text());
}

template <class Whole>
Outcome ToWhole(const Args& args) {
  const Value& value = args[0];
  if (value.kind() == Value::Kind::kInt && std::in_range<Whole>(value.integer())) {
    return Value(static_cast<Whole>(value.integer()));
  }
  if (value.kind() == Value::Kind::kUint && std::in_range<Whole>(value.natural())) {
    return Value(static_cast<Whole>(value.natural()));
  }
  if (value.kind() == Value::Kind::kDouble) {
    const double real = value.real();
    if (std::is_signed_v<Whole> ? std::abs(real) < 0x1p63 : real >= 0 && real < 0x1p64) {
      return Value(static_cast<Whole>(real));
    }
  }
  return absl::InvalidArgumentError("the number is out of range");
}

Outcome Unchanged(const Args& args) {
  return args[0];
}

Outcome ToText(const Args& args) {
  ASSIGN_OR_RETURN(std::string text, ScalarText(args[0]));
  return Value(std::move(text));
}

Outcome ToBool(const Args& args) {
  const Value& value = args[0];
  const auto is_text = [&value](const char* word) { return value.text() == word; };
  if (std::ranges::any_of(std::array{"1", "t", "T", "true", "TRUE", "True"}, is_text)) {
    return Value(true);
  }
  if (std::ranges::any_of(std::array{"0", "f", "F", "false", "FALSE", "False"}, is_text)) {
    return Value(false);
  }
  return absl::InvalidArgumentError("bool() needs a string that spells true or false");
}

std::string TimestampText(const Value& value) {
  const int offset = value.offset_minutes();
  const absl::Time local = value.timestamp() + absl::Minutes(offset);
  return absl::FormatTime("%E4Y-%m-%dT%H:%M:%E*S", local, absl::UTCTimeZone()) +
         (offset == 0 ? "Z"
                      : absl::StrFormat("%c%02d:%02d", offset < 0 ? '-' : '+',
                                        std::abs(offset) / 60, std::abs(offset) % 60));
}

}  // namespace

absl::StatusOr<std::string> ScalarText(const Value& value) {
  switch (value.kind()) {
    case Value::Kind::kText:
      return value.text();
    case Value::Kind::kBytes:
      if (!engine::IsUtf8(value.bytes())) {
        return absl::InvalidArgumentError("the bytes are not UTF-8");
      }
      return value.bytes();
    case Value::Kind::kTimestamp:
      return TimestampText(value);
    case Value::Kind::kDuration: {
      std::array<char, 64> digits{};
      char* const end =
          std::to_chars(digits.data(), &digits.back(), absl::ToDoubleSeconds(value.duration()),
                        std::chars_format::fixed)
              .ptr;
      return std::string(digits.data(), end) + "s";
    }
    case Value::Kind::kDouble:
      if (std::isnan(value.real())) {
        return std::string("NaN");
      }
      if (std::isinf(value.real())) {
        return std::string(value.real() < 0 ? "-Inf" : "+Inf");
      }
      [[fallthrough]];
    case Value::Kind::kBool:
    case Value::Kind::kInt:
    case Value::Kind::kUint:
      return JsonOfValue(value, kMaxJsonBytes);
    default:
      return WrongKind("string()", value);
  }
}

absl::StatusOr<Value> ParseBase64(std::string_view text) {
  // Abseil alone would also accept blanks and missing padding, which Kubernetes refuses.
  static const auto* const syntax = new re2::RE2("[A-Za-z0-9+/]*={0,2}");
  std::string bytes;
  if (text.size() % 4 != 0 || !re2::RE2::FullMatch({text.data(), text.size()}, *syntax) ||
      !absl::Base64Unescape({text.data(), text.size()}, &bytes)) {
    return absl::InvalidArgumentError("the string is not base64");
  }
  return Value::Bytes(std::move(bytes));
}

Library ConversionLibrary() {
  return {
      {"int", "n", ToWhole<std::int64_t>},
      {"int", "S", FromText<std::int64_t>},
      {"uint", "n", ToWhole<std::uint64_t>},
      {"uint", "S", FromText<std::uint64_t>},
      {"double", "n", [](const Args& args) -> Outcome { return Value(NearestDouble(args[0])); }},
      {"double", "S", FromText<double>},
      {"string", "S", Unchanged},
      {"string", "n", ToText},
      {"string", "b", ToText},
      {"string", "y", ToText},
      {"string", "t", ToText},
      {"string", "d", ToText},
      {"bool", "b", Unchanged},
      {"bool", "S", ToBool},
      {"bytes", "y", Unchanged},
      {"bytes", "s", [](const Args& args) -> Outcome { return Value::Bytes(args[0].text()); }},
      {"timestamp", "t", Unchanged},
      {"duration", "d", Unchanged},
      {"dyn", "*", Unchanged},
      {"type", "*", [](const Args& args) -> Outcome { return Value::Type(args[0].kind_name()); }},
  };
}

}  // namespace projections::cel
