// Implements '%s has %d'.format([a, b]) of cel-go's strings extension.

#include <charconv>
#include <cmath>

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "projections/cel/conversions.h"
#include "projections/cel/library.h"
#include "projections/cel/wrong_kind.h"

namespace projections::cel {
namespace {

constexpr int kMaxPrecision = 100;

absl::Status AppendPlain(const Value& value, Budget& budget, std::string& out);

// Inside a list or map, a value is written as a literal.
absl::Status AppendNested(const Value& value, Budget& budget, std::string& out) {
  const Value::Kind kind = value.kind();
  const bool is_time = kind == Value::Kind::kTimestamp || kind == Value::Kind::kDuration;
  if (!is_time && kind != Value::Kind::kText && kind != Value::Kind::kBytes) {
    return AppendPlain(value, budget, out);
  }
  std::string text;
  RETURN_IF_ERROR(AppendPlain(value, budget, text));
  if (is_time) {
    absl::StrAppendFormat(&out, "%s(%s)", kind == Value::Kind::kDuration ? "duration" : "timestamp",
                          QuotedText(text));
  } else {
    out.append(kind == Value::Kind::kBytes ? "b" : "").append(QuotedText(text));
  }
  return absl::OkStatus();
}

absl::Status AppendPlain(const Value& value, Budget& budget, std::string& out) {
  RETURN_IF_ERROR(budget.Spend(2 + ByteLength(value) / kBytesPerStep));
  const char* comma = "";
  if (value.kind() == Value::Kind::kList) {
    out += '[';
    for (const Value& element : value.list()) {
      out += std::exchange(comma, ", ");
      RETURN_IF_ERROR(AppendNested(element, budget, out));
    }
    out += ']';
  } else if (value.kind() == Value::Kind::kMap) {
    out += '{';
    for (const auto& [key, member] : value.map()) {
      out += std::exchange(comma, ", ");
      RETURN_IF_ERROR(AppendNested(DecodeKey(key), budget, out));
      out += ':';
      RETURN_IF_ERROR(AppendNested(member, budget, out));
    }
    out += '}';
  } else if (value.kind() == Value::Kind::kNull) {
    out += "null";
  } else if (value.kind() == Value::Kind::kType) {
    out += value.type();
  } else {
    ASSIGN_OR_RETURN(const std::string text, ScalarText(value));
    out += text;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> InBase(const Value& value, int base) {
  if (value.kind() == Value::Kind::kInt || value.kind() == Value::Kind::kUint) {
    std::array<char, 72> digits{};
    const auto written = value.kind() == Value::Kind::kInt
                             ? std::to_chars(digits.data(), &digits.back(), value.integer(), base)
                             : std::to_chars(digits.data(), &digits.back(), value.natural(), base);
    return std::string(digits.data(), written.ptr);
  }
  if (base == 2 && value.kind() == Value::Kind::kBool) {
    return std::string(value.boolean() ? "1" : "0");
  }
  const bool is_text = value.kind() == Value::Kind::kText;
  if (base != 16 || (!is_text && value.kind() != Value::Kind::kBytes)) {
    return WrongKind("the format clause", value);
  }
  std::string hex;
  for (const char c : is_text ? value.text() : value.bytes()) {
    absl::StrAppendFormat(&hex, "%02x", static_cast<unsigned char>(c));
  }
  return hex;
}

absl::Status AppendClause(char verb, int precision, const Value& value, Budget& budget,
                          std::string& out) {
  constexpr std::size_t kLongestNumber = 310 + kMaxPrecision;
  if (verb == 'b' || verb == 'o' || verb == 'x' || verb == 'X') {
    RETURN_IF_ERROR(budget.Spend(2 + ByteLength(value)));
    ASSIGN_OR_RETURN(const std::string digits, InBase(value, verb == 'b'   ? 2
                                                             : verb == 'o' ? 8
                                                                           : 16));
    for (const char c : digits) {
      out += verb == 'X' && c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
    }
    return absl::OkStatus();
  }
  if (verb == 's') {
    return AppendPlain(value, budget, out);
  }
  if (verb != 'd' && verb != 'f' && verb != 'e') {
    return absl::InvalidArgumentError("the format has an unknown clause");
  }
  if (!value.is_number()) {
    return WrongKind("the format clause", value);
  }
  const double real = NearestDouble(value);
  if (verb == 'd' || !std::isfinite(real)) {
    return AppendPlain(value, budget, out);
  }
  RETURN_IF_ERROR(budget.Spend(kLongestNumber / kBytesPerStep));
  out += verb == 'f' ? absl::StrFormat("%.*f", precision, real)
                     : absl::StrFormat("%.*e", precision, real);
  return absl::OkStatus();
}

Outcome FormatText(const Args& args) {
  const std::string& format = args[0].text();
  auto next = args[1].list().begin();
  std::string out;
  // A clause that is cut off reads the string's final NUL as its verb.
  for (std::size_t at = 0; at < format.size(); ++at) {
    if (format[at] != '%') {
      out += format[at];
      continue;
    }
    if (format[++at] == '%') {
      out += '%';
      continue;
    }
    int precision = 6;
    if (format[at] == '.' && engine::IsDigit(format[at + 1])) {
      for (precision = 0; engine::IsDigit(format[++at]);) {
        precision = precision * 10 + (format[at] - '0');
        if (precision > kMaxPrecision) {
          return absl::InvalidArgumentError(
              absl::StrFormat("the precision is over %d", kMaxPrecision));
        }
      }
    }
    if (next == args[1].list().end()) {
      return absl::InvalidArgumentError("the format has more clauses than values");
    }
    RETURN_IF_ERROR(AppendClause(format[at], precision, *next++, args.budget, out));
  }
  return Value(std::move(out));
}

}  // namespace

Library FormatLibrary() {
  return {
      {".format", "sL", FormatText},
  };
}

}  // namespace projections::cel
