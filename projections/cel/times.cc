// Parses timestamps and durations, and reads their fields.

#include <filesystem>

#include <absl/time/civil_time.h>
#include <re2/re2.h>

#include "engine/base/status_macros.h"
#include "projections/cel/library.h"

namespace projections::cel {
namespace {

absl::StatusOr<absl::CivilSecond> LocalTime(const Args& args) {
  static const auto* const offset_syntax = new re2::RE2(R"(([+-]?)([01]?\d|2[0-3]):([0-5]\d))");
  static const auto* const name_syntax = new re2::RE2(R"([A-Z][\w+-]*(?:/[\w+-]+)*)");
  constexpr std::size_t kZoneSteps = 50;
  const absl::Time time = args[0].timestamp();
  absl::TimeZone zone = absl::UTCTimeZone();
  if (args.size() == 1 || args[1].text().empty() || args[1].text() == "UTC") {
    return absl::ToCivilSecond(time, zone);
  }
  RETURN_IF_ERROR(args.budget.SpendOverhead(kZoneSteps));
  const std::string& name = args[1].text();
  std::string sign;
  int hours = 0;
  int minutes = 0;
  if (re2::RE2::FullMatch(name, *offset_syntax, &sign, &hours, &minutes)) {
    const absl::Duration offset = absl::Hours(hours) + absl::Minutes(minutes);
    return absl::ToCivilSecond(sign == "-" ? time - offset : time + offset, zone);
  }
  // Abseil opens any path and remembers every name forever, so it only gets names of real zones.
  std::error_code error;
  if (!GUARD("cel.zone-name", re2::RE2::FullMatch(name, *name_syntax)) ||
      !std::filesystem::is_regular_file("/usr/share/zoneinfo/" + name, error) ||
      !absl::LoadTimeZone(name, &zone)) {
    return absl::InvalidArgumentError("unknown time zone " + Excerpt(name));
  }
  return absl::ToCivilSecond(time, zone);
}

Outcome TimestampField(const Args& args) {
  ASSIGN_OR_RETURN(const absl::CivilSecond local, LocalTime(args));
  const absl::Duration fraction = absl::UTCTimeZone().At(args[0].timestamp()).subsecond;
  const auto fields = std::to_array<std::pair<std::string_view, std::int64_t>>({
      {".getFullYear", local.year()},
      {".getMonth", local.month() - 1},
      {".getDate", local.day()},
      {".getDayOfMonth", local.day() - 1},
      {".getDayOfYear", absl::GetYearDay(local) - 1},
      {".getDayOfWeek", (static_cast<int>(absl::GetWeekday(local)) + 1) % 7},
      {".getHours", local.hour()},
      {".getMinutes", local.minute()},
      {".getSeconds", local.second()},
      {".getMilliseconds", absl::ToInt64Milliseconds(fraction)},
  });
  return Value(std::ranges::find_if(fields, [&](const auto& field) {
                 return field.first == args.function;
               })->second);
}

template <std::int64_t UnitMs>
Outcome WholeUnits(const Args& args) {
  return Value(args[0].duration() / absl::Milliseconds(UnitMs));
}

}  // namespace

Outcome ParseTimestamp(std::string_view text) {
  static const auto* const syntax =
      new re2::RE2(R"(\d{4}-\d\d-\d\dT\d\d:\d\d:[0-5]\d(\.\d+)?(Z|[+-]\d\d:\d\d))");
  const std::string copy(text);
  absl::Time time;
  if (!re2::RE2::FullMatch(copy, *syntax) ||
      !absl::ParseTime(absl::RFC3339_full, copy, &time, nullptr)) {
    return absl::InvalidArgumentError("the string is not an RFC 3339 timestamp");
  }
  absl::CivilMinute local;
  absl::ParseCivilTime(copy.substr(0, copy.find(':') + 3), &local);
  const auto offset = static_cast<int>(local - absl::ToCivilMinute(time, absl::UTCTimeZone()));
  return Value::Timestamp(
      absl::UnixEpoch() + absl::Floor(time - absl::UnixEpoch(), absl::Nanoseconds(1)), offset);
}

Outcome ParseDate(std::string_view text) {
  return ParseTimestamp(std::string(text) + "T00:00:00Z");
}

Outcome ParseDuration(std::string_view text) {
  // Go also reads the micro sign and the letter mu.
  std::string ascii;
  while (!text.empty()) {
    const bool is_micro = text.starts_with("\u00B5") || text.starts_with("\u03BC");
    ascii += is_micro ? 'u' : text.front();
    text.remove_prefix(is_micro ? 2 : 1);
  }
  absl::Duration duration;
  if (!absl::ParseDuration(ascii, &duration)) {
    return absl::InvalidArgumentError("the string is not a duration such as 1h30m");
  }
  return Value::Duration(duration);
}

Library TimeLibrary() {
  return {
      {"timestamp", "s", Parsed<ParseTimestamp>},
      {"timestamp", "i",
       [](const Args& args) -> Outcome {
         return Value::Timestamp(absl::FromUnixSeconds(args[0].integer()));
       }},
      {"duration", "s", Parsed<ParseDuration>},
      {"int", "t",
       [](const Args& args) -> Outcome { return Value(absl::ToUnixSeconds(args[0].timestamp())); }},
      {"int", "d",
       [](const Args& args) -> Outcome {
         return Value(absl::ToInt64Nanoseconds(args[0].duration()));
       }},
      {".getFullYear", "t", TimestampField},
      {".getFullYear", "ts", TimestampField},
      {".getMonth", "t", TimestampField},
      {".getMonth", "ts", TimestampField},
      {".getDate", "t", TimestampField},
      {".getDate", "ts", TimestampField},
      {".getDayOfMonth", "t", TimestampField},
      {".getDayOfMonth", "ts", TimestampField},
      {".getDayOfYear", "t", TimestampField},
      {".getDayOfYear", "ts", TimestampField},
      {".getDayOfWeek", "t", TimestampField},
      {".getDayOfWeek", "ts", TimestampField},
      {".getHours", "t", TimestampField},
      {".getHours", "ts", TimestampField},
      {".getMinutes", "t", TimestampField},
      {".getMinutes", "ts", TimestampField},
      {".getSeconds", "t", TimestampField},
      {".getSeconds", "ts", TimestampField},
      {".getMilliseconds", "t", TimestampField},
      {".getMilliseconds", "ts", TimestampField},
      {".getHours", "d", WholeUnits<3'600'000>},
      {".getMinutes", "d", WholeUnits<60'000>},
      {".getSeconds", "d", WholeUnits<1000>},
      {".getMilliseconds", "d", WholeUnits<1>},
  };
}

}  // namespace projections::cel
