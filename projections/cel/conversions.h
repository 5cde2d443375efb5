// Converts between values and text. Fails with kInvalidArgument. Thread-safe; never blocks.

#pragma once

#include <charconv>
#include <string>
#include <string_view>

#include "projections/cel/value.h"

namespace projections::cel {

// Returns what string() returns for a value of a built-in type.
absl::StatusOr<std::string> ScalarText(const Value& value);

template <class Number>
absl::StatusOr<Value> ParseNumber(std::string_view text) {
  if (std::is_signed_v<Number> && text.starts_with('+') && !text.starts_with("+-")) {
    text.remove_prefix(1);
  }
  Number number{};
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  if (text.empty() || read.ec != std::errc() || read.ptr != end) {
    return absl::InvalidArgumentError("the string is not a number, or is out of range");
  }
  return Value(number);
}

}  // namespace projections::cel
