// Freezes: the windows of the policy, and the incident freeze in the store. Thread-safe; never
// blocks.

#pragma once

#include "api/policy/governance.h"
#include "engine/write/command.h"

namespace api::governance {

// The document of this kind with the name `incident` exists while the incident freeze is set.
inline constexpr char kFreezeKind[] = "freeze";

struct ActiveFreeze {
  // Returns the schema `ActiveFreeze`.
  JsonObject ToJson() const;

  std::string name;
  std::string reason;
  std::string by = {};  // Only the incident freeze has it.
  std::optional<engine::Timestamp> until = {};
  std::string since = {};  // The time at which the incident freeze was set tells it from others.
};
using Incident = std::optional<ActiveFreeze>;

// An incident freeze that cannot be read counts as set.
Incident IncidentIn(const engine::View& view);
// Does the same for a change, and notes what it has read.
Incident IncidentIn(const engine::DecideContext& context);

struct FreezeStatus {
  static FreezeStatus Of(const policy::Governance& section, const policy::ChangeTarget& target,
                         engine::Timestamp now, const Incident& incident);

  bool is_frozen() const { return !active.empty(); }
  // Names each freeze with its reason and its end.
  std::string Explain() const;
  // Returns the schema `FreezeStatus`.
  JsonObject ToJson() const;

  std::vector<ActiveFreeze> active;
  // It is missing if a freeze has no end, or if the windows leave no gap.
  std::optional<engine::Timestamp> next_open = {};
};

// An experiment reaches its rings. One that the policy lacks reaches none.
policy::ChangeTarget TargetOfExperiment(const policy::Policy& org, std::string_view name);

}  // namespace api::governance
