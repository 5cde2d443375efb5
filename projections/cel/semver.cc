// Implements Kubernetes' semantic versions. A version holds its three numbers, and then the
// identifiers of its pre-release.

#include <algorithm>

#include <re2/re2.h>

#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "projections/cel/conversions.h"
#include "projections/cel/library.h"

namespace projections::cel {
namespace {

constexpr std::size_t kVersionNumbers = 3;

// A second argument of true allows a `v`, leading zeros, and a missing minor or patch number.
Outcome ReadSemver(const Args& args) {
  static const auto* const strict = new re2::RE2(R"((0|[1-9]\d*)(\.(0|[1-9]\d*)){2}([-+].*)?)");
  static const auto* const loose = new re2::RE2(
      R"(v?\d+(\.\d+(\.\d+)"
      R"((-(0|[1-9]\d*|\d*[a-zA-Z-][[:alnum:]-]*)(\.(0|[1-9]\d*|\d*[a-zA-Z-][[:alnum:]-]*))*)?)"
      R"((\+[[:alnum:]-]+(\.[[:alnum:]-]+)*)?)?)?)");
  const std::string& text = args[0].text();
  RETURN_IF_ERROR(args.budget.Spend(text.size()));
  const bool normalizes = args.size() > 1 && args[1].boolean();
  if (!re2::RE2::FullMatch(text, *loose) || (!normalizes && !re2::RE2::FullMatch(text, *strict))) {
    return absl::InvalidArgumentError("the string is not a semantic version");
  }
  std::string_view rest = std::string_view(text).substr(0, text.find('+'));
  std::string_view numbers = engine::Trim(TakeUntil(rest, '-'), "v");
  Value::List fields(kVersionNumbers, IntValue(0));
  for (std::size_t i = 0; !numbers.empty(); ++i) {
    ASSIGN_OR_RETURN(fields[i], ParseNumber<std::int64_t>(TakeUntil(numbers, '.')));
  }
  while (!rest.empty()) {
    const std::string_view word = TakeUntil(rest, '.');
    ASSIGN_OR_RETURN(fields.emplace_back(), std::ranges::all_of(word, engine::IsDigit)
                                                ? ParseNumber<std::uint64_t>(word)
                                                : TextValue(word));
  }
  return Value::Opaque(kSemverType, std::move(fields));
}

Outcome IsSemver(const Args& args) {
  return Value(ReadSemver(args).ok());
}

Outcome OrderVersions(const Args& args) {
  const Value::List& a = args[0].fields();
  const Value::List& b = args[1].fields();
  const std::size_t shared = std::min(a.size(), b.size());
  for (std::size_t i = 0; i < shared; ++i) {
    if (!Equal(a[i], b[i], args.budget)) {
      // A number comes before a word.
      return OrderResult(args, Compare(a[i], b[i]).value_or(b[i].is_number() <=> a[i].is_number()));
    }
  }
  // A release comes after its pre-releases.
  return OrderResult(args,
                     shared == kVersionNumbers ? b.size() <=> a.size() : a.size() <=> b.size());
}

}  // namespace

Library SemverLibrary() {
  return {
      {"semver", "S", ReadSemver},
      {"semver", "Sb", ReadSemver},
      {"isSemver", "S", IsSemver},
      {"isSemver", "Sb", IsSemver},
      {".major", "V", GetField<0>},
      {".minor", "V", GetField<1>},
      {".patch", "V", GetField<2>},
      {".isLessThan", "VV", OrderVersions},
      {".isGreaterThan", "VV", OrderVersions},
      {".compareTo", "VV", OrderVersions},
  };
}

}  // namespace projections::cel
