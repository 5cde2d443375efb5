#include "api/policy/governance.h"

#include <algorithm>
#include <memory>

#include <re2/re2.h>

#include "api/policy/fields.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api::policy {
namespace {

constexpr int kMinutesOfDay = 24 * 60;
constexpr int kMinutesOfWeek = 7 * kMinutesOfDay;
constexpr char kReasonOfFaultyWindow[] =
    "the policy has an error here; `halo policy check` names it";

// A reading that the clock skips comes as much later as the clock jumps. One that the clock repeats
// means its first instant.
engine::Timestamp InstantOfReading(absl::CivilSecond reading, const absl::TimeZone& zone) {
  return {absl::ToUnixMicros(zone.At(reading).pre)};
}

std::optional<engine::Timestamp> ParseWindowBound(std::string text, const absl::TimeZone& zone) {
  if (const auto instant = engine::ParseTimestamp(text)) {
    return instant;
  }
  text += text.find('T') == std::string::npos ? "T00:00:00Z" : ":00Z";
  const auto in_utc = engine::ParseTimestamp(text);
  if (!in_utc || engine::FormatTimestamp(*in_utc) != text) {
    return std::nullopt;
  }
  return InstantOfReading(
      absl::ToCivilSecond(absl::FromUnixMicros(in_utc->micros), absl::UTCTimeZone()), zone);
}

std::optional<int> ParseMinuteOfWeek(const std::string& text) {
  static const RE2 form(R"( *(mon|tue|wed|thu|fri|sat|sun) +([01]\d|2[0-3]):([0-5]\d) *)");
  std::string day;
  int hour = 0;
  int minute = 0;
  if (const std::string lower = engine::LowerCase(text);
      !RE2::FullMatch(lower, form, &day, &hour, &minute)) {
    return std::nullopt;
  }
  const auto days = std::string_view("mon tue wed thu fri sat sun").find(day) / 4;
  return static_cast<int>(days) * kMinutesOfDay + hour * 60 + minute;
}

const Field& GovernanceRecord() {
  return RootRecord().Member("governance")->AsRead();
}

// Reads one mapping of the section strictly, and marks `entry` at each fault.
struct GovernanceReader {
  void Fail(std::string_view field, const std::string& message) const {
    entry.is_faulty = true;
    section.faults.emplace_back(field.empty() ? path : MemberPath(path, field),
                                message + "; until this is corrected, " + consequence);
  }

  void CheckKeys(std::string_view field) const {
    const std::string keys = (field.empty() ? record : *record.Member(field)).MemberNames();
    const JsonValue& value = ValueAt(json, field);
    if (!value.is_object() && !value.is_null()) {
      Fail(field, "it must be a mapping with the fields " + keys);
    }
    for (const auto& member : MapAt(value, "")) {
      const std::string key(member.key());
      if (!IsOneOf(key, keys)) {
        Fail(field, "unknown field " + Quoted(key) + "; the fields are " + keys);
      } else if (member.value().is_null() && IsOneOf(key, "timezone, distinctGroups, ticket")) {
        Fail(key, "it has no value");
      }
    }
  }

  std::string Text(std::string_view field) const {
    if (const JsonValue& value = ValueAt(json, field); !value.is_null() && !value.is_string()) {
      Fail(field, "it must be text");
    }
    return TextAt(json, field);
  }

  NameSet Texts(std::string_view field) const {
    const JsonValue& value = ValueAt(json, field);
    const auto is_name = [](const JsonValue& item) { return !TextAt(item, "").empty(); };
    if (!value.is_null() &&
        (!value.is_array() || !std::ranges::all_of(value.as_array(), is_name))) {
      Fail(field, "it must be a list of names");
    }
    return NameSetAt(json, field);
  }

  void ReadScope(const Policy& policy) const {
    const std::size_t faults = section.faults.size();
    CheckKeys("scope");
    entry.scope = {Texts("scope.rings"), Texts("scope.units")};
    for (const std::string& ring : entry.scope.rings) {
      if (policy.FindRing(ring) == nullptr) {
        Fail("scope.rings", "unknown ring " + Quoted(ring));
      }
    }
    for (const std::string& unit : entry.scope.units) {
      if (policy.FindUnit(unit) == nullptr) {
        Fail("scope.units", "unknown unit " + Quoted(unit));
      }
    }
    if (GUARD_AGAINST("governance.faulty-scope", section.faults.size() > faults)) {
      entry.scope = {};
    }
  }

  void ReadName(NameSet& taken) const {
    entry.name = Text("name");
    if (!IsValidName(entry.name)) {
      Fail("name", std::string("the name must be ") + kNameFormat.description);
      entry.name = path;
    } else if (!taken.insert(entry.name).second) {
      Fail("name", "the name " + Quoted(entry.name) + " is taken");
    }
  }

  const Field& record;
  const JsonValue& json;
  std::string path;
  const char* consequence;
  GovernanceEntry& entry;
  Governance& section;
};

void ReadWeeklyBounds(const GovernanceReader& reader, FreezeWindow& window) {
  reader.CheckKeys("weekly");
  const auto read = [&reader](const char* field) {
    const std::optional<int> minute = ParseMinuteOfWeek(TextAt(reader.json, field));
    if (!minute) {
      reader.Fail(field, "it must be a day and a time, such as `Fri 18:00`");
    }
    return minute;
  };
  const std::optional<int> from = read("weekly.from");
  const std::optional<int> until = read("weekly.to");
  if (from && until) {
    window.from_minute = *from;
    window.until_minute = *until + (*until > *from ? 0 : kMinutesOfWeek);
    if (*from == *until) {
      reader.Fail("weekly", "from and to must differ");
    }
  }
}

void ReadSingleBounds(const GovernanceReader& reader, FreezeWindow& window) {
  const auto read = [&](const char* field) {
    const auto bound = ParseWindowBound(TextAt(reader.json, field), window.zone);
    if (!bound) {
      reader.Fail(field, "it must be a time such as 2026-12-18T18:00, a date, or RFC 3339");
    }
    return bound;
  };
  const auto start = read("start");
  const auto end = read("end");
  window.once = {start.value_or(engine::Timestamp()), end};
  if (start && end && *end <= *start) {
    reader.Fail("end", "the end must come after the start");
  }
}

void ReadFreezeWindow(const GovernanceReader& reader, FreezeWindow& window) {
  reader.CheckKeys("");
  window.reason = reader.Text("reason");
  if (engine::Trim(window.reason, " \t\r\n").empty()) {
    reader.Fail("reason", "a reason is required");
  }
  // The library would also take the path of a file, and `localtime`.
  static const RE2 zone_name(R"([A-Z][\w+-]*(/[A-Z][\w+-]*)*)");
  if (const std::string zone = reader.Text("timezone");
      !zone.empty() &&
      !(RE2::FullMatch(zone, zone_name) && absl::LoadTimeZone(zone, &window.zone))) {
    reader.Fail("timezone", Quoted(zone) + " is not an IANA time zone, or tzdata is not installed");
  }
  const bool is_weekly = !ValueAt(reader.json, "weekly").is_null();
  if (is_weekly == !(reader.Text("start") + reader.Text("end")).empty()) {
    reader.Fail("", "a window needs either start and end, or weekly");
  } else if (is_weekly) {
    ReadWeeklyBounds(reader, window);
  } else {
    ReadSingleBounds(reader, window);
  }
  if (window.is_faulty) {
    window.reason = kReasonOfFaultyWindow;
  }
}

void ReadApprovalRule(const GovernanceReader& reader, ApprovalRule& rule) {
  reader.CheckKeys("");
  rule.groups = reader.Texts("groups");
  if (rule.groups.empty()) {
    reader.Fail("groups", "at least one group of approvers is required");
  }
  const JsonValue& distinct = ValueAt(reader.json, "distinctGroups");
  if (!distinct.is_null() && !distinct.is_bool()) {
    reader.Fail("distinctGroups", "it must be true or false");
  }
  rule.needs_distinct_groups = FlagAt(distinct, "");
  if (const auto* quorum = ValueAt(reader.json, "quorum").if_int64();
      quorum != nullptr && *quorum > 0) {
    rule.quorum = *quorum;
  } else {
    reader.Fail("quorum", "it must be a whole number of at least 1, without quotes");
  }
  if (rule.needs_distinct_groups && rule.quorum > std::ssize(rule.groups)) {
    reader.Fail("quorum", "with distinctGroups, it cannot exceed the number of groups");
  }
  rule.ticket_pattern = reader.Text("ticket");
  if (!rule.ticket_pattern.empty()) {
    const auto pattern = std::make_shared<const RE2>(rule.ticket_pattern, RE2::Quiet);
    if (!pattern->ok()) {
      reader.Fail("ticket", "it is not a regular expression");
    }
    rule.accepts_ticket = [pattern](const std::string& ticket) {
      return !ticket.empty() && RE2::FullMatch(ticket, *pattern);
    };
  }
}

// A misspelled key may hide any window or rule.
void CheckGovernanceKeys(const JsonValue& json, Governance& section) {
  GovernanceEntry whole{"governance", {}};
  const GovernanceReader reader{GovernanceRecord(),
                                json,
                                whole.name,
                                "everything is frozen and no quorum can be met",
                                whole,
                                section};
  reader.CheckKeys("");
  for (const char* list : {"freezes", "approvals"}) {
    if (const JsonValue& value = ValueAt(json, list); !value.is_null() && !value.is_array()) {
      reader.Fail(list, "it must be a list");
    }
  }
  if (whole.is_faulty) {
    static_cast<GovernanceEntry&>(section.rules.emplace_back()) = whole;
    static_cast<GovernanceEntry&>(section.windows.emplace_back()) = whole;
    section.windows.back().reason = kReasonOfFaultyWindow;
  }
}

}  // namespace

ChangeTarget ChangeTarget::OfRings(const Policy& policy, NameSet rings) {
  ChangeTarget target{std::move(rings), {}};
  target.rings.erase("");
  for (const Unit& unit : policy.units) {
    target.units.insert(unit.name);
  }
  return target;
}

bool GovernanceEntry::Covers(const ChangeTarget& target) const {
  const auto meet = [](const NameSet& named, const NameSet& reached) {
    return std::ranges::any_of(named, [&](const auto& one) { return reached.contains(one); });
  };
  return (scope.rings.empty() && scope.units.empty()) || meet(scope.rings, target.rings) ||
         meet(scope.units, target.units);
}

std::optional<FreezeWindow::Span> FreezeWindow::CurrentOrNext(engine::Timestamp now) const {
  if (is_faulty) {
    return Span();
  }
  if (until_minute == 0) {
    return once.until > now ? std::optional(once) : std::nullopt;
  }
  const absl::CivilDay today = absl::ToCivilDay(absl::FromUnixMicros(now.micros), zone);
  // The window of last week may reach into this one.
  for (absl::CivilDay monday = absl::PrevWeekday(today + 1, absl::Weekday::monday) - 7;;
       monday += 7) {
    const absl::CivilMinute midnight(monday);
    if (const auto until = InstantOfReading(midnight + until_minute, zone); until > now) {
      return Span{InstantOfReading(midnight + from_minute, zone), until};
    }
  }
}

Governance Governance::Of(const Policy& policy) {
  const JsonValue& json = ValueAt(policy.root.json, "governance");
  Governance section;
  CheckGovernanceKeys(json, section);
  NameSet taken = {kIncidentFreeze};
  std::size_t index = 0;
  for (const JsonValue& entry : ListAt(json, "freezes")) {
    FreezeWindow& window = section.windows.emplace_back();
    const GovernanceReader reader{*GovernanceRecord().Member("freezes"),
                                  entry,
                                  ElementPath("governance.freezes", index++),
                                  "this window always holds",
                                  window,
                                  section};
    reader.ReadName(taken);
    reader.ReadScope(policy);
    ReadFreezeWindow(reader, window);
  }
  taken.clear();
  index = 0;
  for (const JsonValue& entry : ListAt(json, "approvals")) {
    ApprovalRule& rule = section.rules.emplace_back();
    const GovernanceReader reader{*GovernanceRecord().Member("approvals"),
                                  entry,
                                  ElementPath("governance.approvals", index++),
                                  "this rule cannot be met",
                                  rule,
                                  section};
    reader.ReadName(taken);
    reader.ReadScope(policy);
    ReadApprovalRule(reader, rule);
  }
  return section;
}

}  // namespace api::policy
