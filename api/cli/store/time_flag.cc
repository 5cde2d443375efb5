#include "api/cli/store/time_flag.h"

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/common/amounts.h"

namespace api::cli {

std::optional<engine::Timestamp> ParseMoment(const std::string& text, bool ends_day) {
  constexpr std::int64_t kDayMicros = std::int64_t{86'400} * 1'000'000;
  if (const auto time = engine::ParseTimestamp(text)) {
    return time;
  }
  if (const auto midnight = engine::ParseTimestamp(text + "T00:00:00Z")) {
    return engine::Timestamp{midnight->micros + (ends_day ? kDayMicros - 1 : 0)};
  }
  return ParseTimeAgo(text);
}

absl::StatusOr<engine::Timestamp> ReadTimeFlag(const std::string& flag, const std::string& text) {
  if (const auto time = ParseMoment(text)) {
    return *time;
  }
  return absl::InvalidArgumentError(absl::StrFormat(
      "%s takes a time (2026-11-30T14:02:00Z), a date (2026-11-30) or an age (30m, 2h, 7d), not "
      "'%s'",
      flag, Printable(text)));
}

}  // namespace api::cli
