#include "api/common/flag.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/common/ignore_case.h"

namespace api {
Flag::Setter DurationIn(engine::Duration& out, const char* min, const char* max) {
  return [&out, min, max](const std::string& text) {
    const auto duration = ParseDuration(min) ? ParseDuration(text) : ParseDelay(text);
    if (!duration) {
      return absl::InvalidArgumentError("must be a duration such as 30s or 5m");
    }
    if (duration < ParseDelay(min) || duration > ParseDelay(max)) {
      return absl::InvalidArgumentError(absl::StrFormat("must be %s to %s", min, max));
    }
    out = *duration;
    return absl::OkStatus();
  };
}

std::optional<bool> ParseBool(std::string_view text) {
  const auto is_one_of = [text](std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(
        words, [text](std::string_view word) { return EqualsIgnoreCase(text, word); });
  };
  if (is_one_of({"true", "yes", "on", "t", "y", "1"})) {
    return true;
  }
  if (is_one_of({"false", "no", "off", "f", "n", "0"})) {
    return false;
  }
  return std::nullopt;
}

Flag::Setter SwitchTo(bool& out) {
  return [&out](const std::string& text) {
    const std::optional<bool> parsed = ParseBool(text);
    out = parsed.value_or(out);
    return parsed ? absl::OkStatus() : absl::InvalidArgumentError("must be true or false");
  };
}

Flag::Setter TextTo(std::string& out) {
  return [&out](const std::string& text) {
    out = text;
    return absl::OkStatus();
  };
}

Flag::Setter ConfirmedTimeTo(std::optional<engine::Timestamp>& out) {
  return [&out](const std::string& text) {
    out = engine::ParseTimestamp(text);
    return out ? absl::OkStatus()
               : absl::InvalidArgumentError("must be a time such as 2026-10-22T09:00:00Z");
  };
}

}  // namespace api
