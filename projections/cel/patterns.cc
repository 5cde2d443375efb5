#include "projections/cel/patterns.h"

#include <algorithm>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"
#include "projections/cel/library.h"

namespace projections::cel {
namespace {

// RE2's limit of memory does not cover its parser, which expands Unicode classes, counted
// repetitions and ranges that ignore case. This estimates that work from above.
std::size_t CostOfParsing(const std::string& pattern) {
  static const auto* const case_flag = new re2::RE2(R"(\(\?[a-zA-Z]*i)");
  constexpr std::size_t kStepsPerNode = 4;
  constexpr std::size_t kStepsPerClass = 2000;
  constexpr std::size_t kMaxRepetitions = 1000;
  const bool ignores_case = re2::RE2::PartialMatch(pattern, *case_flag);
  std::size_t steps = pattern.size() * kStepsPerNode;
  std::size_t number = 0;
  for (std::size_t at = 0; at < pattern.size(); ++at) {
    const char c = pattern[at];
    const char next = pattern[at + 1];
    const bool is_wide_range = c == '-' && (next == '\\' || (next & 0x80) != 0);
    if ((c == '\\' && engine::LowerAscii(next) == 'p') || (ignores_case && is_wide_range)) {
      steps += kStepsPerClass;
    }
    if (c == '}' || (c == ',' && next == '}')) {
      steps += 2 * number * kStepsPerNode;
    }
    number = engine::IsDigit(c)
                 ? std::min(number * 10 + static_cast<std::size_t>(c - '0'), kMaxRepetitions)
                 : 0;
  }
  return steps;
}

// At worst, a search runs every instruction for every byte.
absl::Status PayForSearch(const re2::RE2& pattern, std::size_t bytes, Budget& budget) {
  constexpr std::size_t kInstructionsPerStep = 64;
  return budget.SpendOverhead(1 + (bytes + 1) * static_cast<std::size_t>(pattern.ProgramSize()) /
                                      kInstructionsPerStep);
}

Outcome Matches(const Args& args, const re2::RE2& pattern) {
  RETURN_IF_ERROR(PayForSearch(pattern, args[0].text().size(), args.budget));
  return Value(re2::RE2::PartialMatch(args[0].text(), pattern));
}

Outcome FindUpTo(const Args& args, const re2::RE2& pattern, std::size_t limit) {
  const std::string& text = args[0].text();
  Value::List found;
  std::size_t last_end = std::string::npos;
  for (std::size_t at = 0; at <= text.size() && found.size() < limit;) {
    RETURN_IF_ERROR(args.budget.Spend(2));
    RETURN_IF_ERROR(PayForSearch(pattern, text.size() - at, args.budget));
    re2::StringPiece match;
    if (!pattern.Match(text, at, text.size(), re2::RE2::UNANCHORED, &match, 1)) {
      break;
    }
    const auto start = static_cast<std::size_t>(match.data() - text.data());
    const std::size_t end = start + match.size();
    if (engine::IsUtf8Continuation(text[start]) || engine::IsUtf8Continuation(text[end])) {
      at = start + 1;
      continue;
    }
    // Go skips an empty match right after another match.
    if (end != last_end) {
      found.emplace_back(text.substr(start, match.size()));
    }
    last_end = end;
    at = std::max(end, start + 1);
  }
  return Value(std::move(found));
}

Outcome FindFirst(const Args& args, const re2::RE2& pattern) {
  ASSIGN_OR_RETURN(const Value found, FindUpTo(args, pattern, 1));
  return found.list().empty() ? TextValue("") : found.list().front();
}

Outcome FindAll(const Args& args, const re2::RE2& pattern) {
  return FindUpTo(args, pattern,
                  args.size() > 2 ? static_cast<std::size_t>(args[2].integer()) : SIZE_MAX);
}

template <Outcome (*Run)(const Args&, const re2::RE2&)>
Outcome WithPattern(const Args& args) {
  if (args.pattern != nullptr) {
    return Run(args, *args.pattern);
  }
  ASSIGN_OR_RETURN(const auto pattern, CompilePattern(args[1].text(), args.budget));
  return Run(args, *pattern);
}

}  // namespace

absl::StatusOr<std::shared_ptr<const re2::RE2>> CompilePattern(const std::string& pattern,
                                                               Budget& budget) {
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  std::shared_ptr<const re2::RE2> compiled;
  // RE2 fills the memory it is given with caches, so a small pattern gets little.
  for (const std::size_t bytes : {32U << 10, 256U << 10, 2U << 20}) {
    RETURN_IF_ERROR(budget.SpendOverhead(CostOfParsing(pattern) + bytes / kPatternBytesPerStep));
    options.set_max_mem(static_cast<std::int64_t>(bytes));
    compiled = std::make_shared<const re2::RE2>(pattern, options);
    if (compiled->error_code() != re2::RE2::ErrorPatternTooLarge) {
      break;
    }
  }
  if (!compiled->ok()) {
    return absl::InvalidArgumentError(
        absl::StrFormat("the pattern \"%s\": %s", Excerpt(pattern), Excerpt(compiled->error())));
  }
  return compiled;
}

Library PatternLibrary() {
  return {
      {"matches", "sp", WithPattern<Matches>},   {".matches", "sp", WithPattern<Matches>},
      {".find", "sp", WithPattern<FindFirst>},   {".findAll", "sp", WithPattern<FindAll>},
      {".findAll", "spi", WithPattern<FindAll>},
  };
}

}  // namespace projections::cel
