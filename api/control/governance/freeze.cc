#include "api/control/governance/freeze.h"

#include <absl/strings/str_format.h>

#include "api/common/stored_json.h"
#include "projections/documents.h"

namespace api::governance {
namespace {

std::vector<ActiveFreeze> WindowsHolding(const policy::Governance& section,
                                         const policy::ChangeTarget& target,
                                         engine::Timestamp now) {
  std::vector<ActiveFreeze> active;
  for (const policy::FreezeWindow& window : section.windows) {
    const auto span = window.Covers(target) ? window.CurrentOrNext(now) : std::nullopt;
    if (span && (span->from <= now || !span->until)) {
      active.push_back({.name = window.name, .reason = window.reason, .until = span->until});
    }
  }
  return active;
}

// Windows may overlap or follow each other, and weekly ones may do so for ever.
std::optional<engine::Timestamp> FirstGapInWindows(const policy::Governance& section,
                                                   const policy::ChangeTarget& target,
                                                   engine::Timestamp time) {
  constexpr int kMostWindowsInARow = 128;
  for (int i = 0; i < kMostWindowsInARow; ++i) {
    const std::vector<ActiveFreeze> active = WindowsHolding(section, target, time);
    if (active.empty()) {
      return time;
    }
    for (const ActiveFreeze& freeze : active) {
      if (!freeze.until) {
        return std::nullopt;
      }
      time = std::max(time, *freeze.until);
    }
  }
  return std::nullopt;
}

}  // namespace

JsonObject ActiveFreeze::ToJson() const {
  JsonObject json{{"name", name}, {"reason", reason}};
  if (name == policy::kIncidentFreeze) {
    json["incident"] = true;
  }
  if (!by.empty()) {
    json["by"] = by;
  }
  if (!since.empty()) {
    json["since"] = since;
  }
  if (until) {
    json["until"] = engine::FormatTimestamp(*until);
  }
  return json;
}

Incident IncidentIn(const engine::View& view) {
  ActiveFreeze incident{policy::kIncidentFreeze, "the stored freeze cannot be read"};
  const auto documents = engine::ImageIn<projections::Documents>(view);
  if (!documents.ok()) {
    return incident;
  }
  const projections::Document* document = (*documents)->Find({kFreezeKind, incident.name});
  if (document == nullptr) {
    return std::nullopt;
  }
  const JsonValue body = ParseStoredJson(document->body);
  incident.reason = TextOr(body, "reason", incident.reason);
  incident.by = TextAt(body, "by");
  incident.since = TextAt(body, "at");
  return incident;
}

Incident IncidentIn(const engine::DecideContext& context) {
  context.footprint.Read(
      absl::StrFormat("document/%d/%s", engine::Raw(schemas::kDocumentsStream),
                      engine::DocumentKey({kFreezeKind, policy::kIncidentFreeze})));
  return IncidentIn(context.view);
}

FreezeStatus FreezeStatus::Of(const policy::Governance& section, const policy::ChangeTarget& target,
                              engine::Timestamp now, const Incident& incident) {
  FreezeStatus status{WindowsHolding(section, target, now)};
  if (incident) {
    status.active.push_back(*incident);
  } else if (status.is_frozen()) {
    status.next_open = FirstGapInWindows(section, target, now);
  }
  return status;
}

std::string FreezeStatus::Explain() const {
  std::string text;
  for (const ActiveFreeze& freeze : active) {
    absl::StrAppendFormat(&text, "%s%s (%s)", text.empty() ? "changes are frozen: " : "; ",
                          freeze.name, freeze.reason);
    if (freeze.until) {
      text += " until " + engine::FormatTimestamp(*freeze.until);
    } else if (!freeze.by.empty()) {
      text += ", set by " + freeze.by + ", until `halo freeze off`";
    }
  }
  return next_open ? text + "; they resume at " + engine::FormatTimestamp(*next_open) : text;
}

JsonObject FreezeStatus::ToJson() const {
  JsonObject json{{"frozen", is_frozen()}};
  if (is_frozen()) {
    JsonArray& list = json["active"].emplace_array();
    for (const ActiveFreeze& freeze : active) {
      list.push_back(freeze.ToJson());
    }
  }
  if (next_open) {
    json["nextOpen"] = engine::FormatTimestamp(*next_open);
  }
  return json;
}

policy::ChangeTarget TargetOfExperiment(const policy::Policy& org, std::string_view name) {
  const policy::Experiment* experiment = org.FindExperiment(name);
  return policy::ChangeTarget::OfRings(org, experiment == nullptr
                                                ? policy::NameSet()
                                                : policy::NameSetAt(experiment->json, "rings"));
}

}  // namespace api::governance
