#include "api/policy/policy.h"

#include <absl/strings/str_format.h>
#include <absl/time/time.h>
#include <re2/re2.h>

#include "api/policy/fields.h"
#include "api/policy/messages.h"
#include "api/policy/role_bindings.h"
#include "api/policy/teams.h"
#include "engine/base/guard.h"

namespace api::policy {
namespace {

template <class Kind>
const Kind* FindByName(const std::vector<Kind>& list, const NameIndex& index,
                       std::string_view name) {
  const auto found = index.find(name);
  return found == index.end() ? nullptr : &list[found->second];
}

}  // namespace

bool Issue::Refuses() const {
  // A refusal would keep the last good policy, in which the faulty entry may still grant something.
  if (GUARD_AGAINST("teams.fault-is-served",
                    path.starts_with(kTeamsPath) || path.starts_with(kRoleBindingsPath))) {
    return false;
  }
  // These faults only keep people from logging in, and need not take the rest of the policy along.
  if (path == "identity.issuer" || path == "identity.groupsOverage") {
    return false;
  }
  return is_error && IsOneOf(path.substr(0, path.find_first_of(".[")),
                             "workloads, units, delegation, agents, mcp, identity");
}

std::string Issue::ToString() const {
  return Located(file, line,
                 absl::StrFormat("%s: %s%s", severity(), path.empty() ? "" : path + ": ", message));
}

std::optional<engine::Timestamp> Toggle::LastDay() const {
  const std::string midnight = TextAt(json, "expires") + "T00:00:00Z";
  const auto day = engine::ParseTimestamp(midnight);
  return day && engine::FormatTimestamp(*day) == midnight ? day : std::nullopt;
}

bool Toggle::IsStale(engine::Timestamp now) const {
  const auto day = LastDay();
  return day && std::chrono::microseconds(now.micros - day->micros) >= std::chrono::days(1);
}

const Profile* Policy::FindProfile(std::string_view name) const {
  return FindByName(profiles, index.profiles, name);
}

const Ring* Policy::FindRing(std::string_view name) const {
  return FindByName(rings, index.rings, name);
}

const Experiment* Policy::FindExperiment(std::string_view name) const {
  return FindByName(experiments, index.experiments, name);
}

const Toggle* Policy::FindToggle(std::string_view name) const {
  return FindByName(toggles, index.toggles, name);
}

const Document* Policy::FindRollout(std::string_view name) const {
  return FindByName(rollouts, index.rollouts, name);
}

const Unit* Policy::FindUnit(std::string_view name) const {
  return FindByName(units, index.units, name);
}

std::vector<Issue> Policy::IssuesAt(engine::Timestamp now) const {
  std::vector<Issue> all = issues;
  for (const Toggle& toggle : toggles) {
    if (toggle.IsStale(now)) {
      all.push_back({false, absl::StrFormat("toggles[%s].expires", toggle.name),
                     absl::StrFormat("the toggle expired on %s but still decides",
                                     TextAt(toggle.json, "expires")),
                     toggle.file, toggle.LineOf("expires")});
    }
  }
  return all;
}

const Issue* Policy::Refusal() const {
  for (const Issue& issue : issues) {
    if (issue.Refuses()) {
      return &issue;
    }
  }
  return nullptr;
}

bool IsValidName(std::string_view name) {
  static const RE2 pattern(kNameFormat.pattern);
  return RE2::FullMatch(std::string(name), pattern);
}

std::optional<engine::Duration> ParseBake(std::string_view text) {
  static const RE2 whole_days(R"((\d+)d)");
  const std::string bake(text);
  absl::Duration duration;
  if (int days = 0; RE2::FullMatch(bake, whole_days, &days)) {
    duration = days * absl::Hours(24);
  } else if (!bake.empty() && !absl::ParseDuration(bake, &duration)) {
    return std::nullopt;
  }
  if (duration < absl::ZeroDuration() || duration > absl::FromChrono(engine::Duration::max())) {
    return std::nullopt;
  }
  return absl::ToChronoNanoseconds(duration);
}

}  // namespace api::policy
