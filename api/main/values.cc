#include "api/main/values.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/common/faults.h"
#include "api/common/quoting.h"
#include "api/http/request.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

std::string OtherSpelling(const Settings::Value& value) {
  return value.alias.size() > 1 ? absl::StrFormat(" (the flag is also spelled --%s)", value.alias)
                                : "";
}

}  // namespace

absl::Status BadValue(const Settings::Value& value, std::string_view why) {
  const std::string message =
      absl::StrFormat("%s: %s, not '%s'%s", value.source, why, value.text, OtherSpelling(value));
  return value.from_flag ? absl::InvalidArgumentError(message)
                         : absl::FailedPreconditionError(message);
}

absl::Status ReadWith(const Settings& settings, std::string_view name, const Flag::Setter& set) {
  const auto value = settings.Find(name);
  const absl::Status status = value ? set(value->text) : absl::OkStatus();
  const std::string message = engine::MessageOf(status);
  if (absl::IsInvalidArgument(status)) {
    return BadValue(*value, message);
  }
  return status.ok() || message.starts_with("--")
             ? status
             : absl::Status(status.code(),
                            BeforeEachLine(value->source + ": ", message) + OtherSpelling(*value));
}

absl::Status ReadBool(const Settings& settings, std::string_view name, bool& out) {
  return ReadWith(settings, name, SwitchTo(out));
}

absl::Status ReadText(const Settings& settings, std::string_view name, std::string& out) {
  return ReadWith(settings, name, TextTo(out));
}

absl::Status ReadChoice(const Settings& settings, std::string_view name,
                        std::initializer_list<std::string_view> choices, std::size_t& out) {
  const auto value = settings.Find(name);
  if (!value) {
    return absl::OkStatus();
  }
  const auto choice = std::ranges::find_if(
      choices, [&value](std::string_view one) { return EqualsIgnoreCase(one, value->text); });
  if (choice == choices.end()) {
    return BadValue(*value, "must be one of " + JoinTexts(choices, ", "));
  }
  out = static_cast<std::size_t>(choice - choices.begin());
  return absl::OkStatus();
}

}  // namespace api
