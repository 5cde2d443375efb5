#include "api/cli/core/style.h"

#include <cstdint>
#include <iostream>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/cli/core/client.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

// Each word of these lists has a blank on both sides.
constexpr std::string_view kTitlesOfTimes =
    " age at change changed created deleted ends enrolled entered evaluated expired expires login "
    "open report reported resets revoked seen since time transition until updated used when ";
constexpr std::string_view kTitlesOfStates = " condition phase result state status used verdict ";
constexpr std::string_view kTitlesOfGoodFacts = " active allowed available compliant reconciled ";
constexpr std::string_view kTitlesOfBadFacts = " expired frozen revoked stale ";

constexpr std::string_view kGoodStates =
    " active approved available completed done ok on pass promote ready reconciled running true ";
constexpr std::string_view kWaitingStates =
    " deleting inconclusive paused pending progressing reconciling unknown waiting warn ";
constexpr std::string_view kBadStates =
    " aborted denied error exhausted expired fail failed false killed revoked rollback ";

bool ListHasWord(std::string_view list, std::string_view word) {
  return word.find(' ') == std::string_view::npos &&
         list.find(" " + engine::LowerCase(word) + " ") != std::string_view::npos;
}

std::string_view LastWordOf(std::string_view text) {
  return text.substr(text.rfind(' ') + 1);
}

Tone ToneOfCell(std::string_view noun, std::string_view text) {
  if (ListHasWord(kTitlesOfStates, noun)) {
    const Tone first = ToneOfState(text.substr(0, text.find_first_of(" :,")));
    return first == Tone::kPlain ? ToneOfState(LastWordOf(text)) : first;
  }
  const bool is_true = ListHasWord(" true yes ", text);
  if (ListHasWord(kTitlesOfGoodFacts, noun) && (is_true || ListHasWord(" false no ", text))) {
    return is_true ? Tone::kGood : Tone::kBad;
  }
  return is_true && ListHasWord(kTitlesOfBadFacts, noun) ? Tone::kBad : Tone::kPlain;
}

}  // namespace

bool IsTerminalStream(const std::ostream& out) {
  return (&out == &std::cout || &out == &std::cerr) &&
         isatty(&out == &std::cout ? STDOUT_FILENO : STDERR_FILENO) == 1;
}

bool IsStyledStream(const std::ostream& out) {
  return IsTerminalStream(out) && TrimmedVariable("NO_COLOR").empty() &&
         TrimmedVariable("TERM") != "dumb";
}

std::string Toned(const std::ostream& out, Tone tone, std::string_view text) {
  constexpr int kCodes[] = {0, 1, 2, 32, 33, 31};  // They are in the order of Tone.
  if (tone == Tone::kPlain || !IsStyledStream(out)) {
    return std::string(text);
  }
  return absl::StrFormat("\x1b[%dm%s\x1b[0m", kCodes[static_cast<int>(tone)], text);
}

Tone ToneOfState(std::string_view word) {
  if (ListHasWord(kGoodStates, word)) {
    return Tone::kGood;
  }
  if (ListHasWord(kWaitingStates, word)) {
    return Tone::kWaiting;
  }
  return ListHasWord(kBadStates, word) ? Tone::kBad : Tone::kPlain;
}

std::string AgeText(engine::Timestamp time, engine::Timestamp now) {
  constexpr std::int64_t kHour = 3600;
  constexpr std::int64_t kDay = 24 * kHour;
  constexpr std::int64_t kYear = 365 * kDay;
  const std::int64_t passed = (now.micros - time.micros) / 1'000'000;
  const std::int64_t seconds = passed < 0 ? -passed : passed;
  std::string amount = absl::StrFormat("%ds", seconds);
  if (seconds >= 2 * kYear) {
    amount = absl::StrFormat("%dy", seconds / kYear);
  } else if (seconds >= 2 * kDay) {
    amount = absl::StrFormat("%dd", seconds / kDay);
  } else if (seconds >= 2 * kHour) {
    amount = absl::StrFormat("%dh", seconds / kHour);
  } else if (seconds >= 60) {
    amount = absl::StrFormat("%dm", seconds / 60);
  }
  return passed < 0 ? "in " + amount : amount + " ago";
}

StyledCell StyleCell(std::string_view title, std::string text, engine::Timestamp now) {
  const std::string_view noun = LastWordOf(title);
  if (ListHasWord(kTitlesOfTimes, noun)) {
    if (const auto time = engine::ParseTimestamp(text); time && time->micros > 0) {
      return {AgeText(*time, now)};
    }
  }
  const Tone tone = ToneOfCell(noun, text);
  return {std::move(text), tone};
}

}  // namespace api::cli
