// A library is a table of functions. Dispatch chooses among the overloads of a name by the types
// of the arguments. Functions fail with kInvalidArgument or kResourceExhausted. Thread-safe.

#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "projections/cel/expression.h"

namespace projections::cel {

using Outcome = absl::StatusOr<Value>;

inline constexpr std::string_view kUrlType = "kubernetes.URL";
inline constexpr std::string_view kIpType = "net.IP";
inline constexpr std::string_view kCidrType = "net.CIDR";
inline constexpr std::string_view kQuantityType = "kubernetes.Quantity";
inline constexpr std::string_view kSemverType = "kubernetes.Semver";
inline constexpr std::string_view kNamedFormatType = "kubernetes.NamedFormat";

struct Args {
  std::string_view function;
  std::span<const Value> values;  // A method's receiver comes first.
  const re2::RE2* pattern;        // It is null unless the pattern is a constant.
  Budget& budget;

  const Value& operator[](std::size_t index) const { return values[index]; }
  std::size_t size() const { return values.size(); }
};

struct Overload {
  std::string_view name;  // The name of a method starts with a dot.
  // Each parameter is a letter:
  //   b bool, i int, n any number, t timestamp, d duration, m map, o optional, * anything
  //   U URL, I IP, C CIDR, Q quantity, V semver, F named format
  //   s string, p pattern, y bytes, l list: Dispatch charges for one pass over these
  //   S string, L list: the function charges for what it reads
  std::string_view parameters;
  Outcome (*run)(const Args&);
};
using Library = std::vector<Overload>;

Outcome Dispatch(const std::vector<Overload>& overloads, const Args& args);

Library CoreLibrary();
Library ConversionLibrary();
Library TimeLibrary();
Library StringLibrary();
Library FormatLibrary();
Library PatternLibrary();
Library ListLibrary();
Library UrlLibrary();
Library NetworkLibrary();
Library QuantityLibrary();
Library SemverLibrary();
Library NamedFormatLibrary();

template <class Number>
Value IntValue(Number number) {
  return Value(static_cast<std::int64_t>(number));
}

inline Value TextValue(std::string_view text) {
  return Value(std::string(text));
}

// Shortens a user's text for a message.
std::string Excerpt(std::string_view text);

// Returns what strings.quote() returns.
std::string QuotedText(std::string_view text);

// Removes and returns the text before the first separator, and drops that separator.
std::string_view TakeUntil(std::string_view& text, char separator);

template <std::size_t Index>
Outcome GetField(const Args& args) {
  return args[0].fields()[Index];
}

template <Outcome (*Parser)(std::string_view)>
Outcome Parsed(const Args& args) {
  return Parser(args[0].text());
}

template <Outcome (*Parser)(std::string_view)>
Outcome Parses(const Args& args) {
  return Value(Parser(args[0].text()).ok());
}

// Answers .isLessThan(), .isGreaterThan() or .compareTo(), whichever was called.
Value OrderResult(const Args& args, std::weak_ordering order);

}  // namespace projections::cel
