// A run is a time in which an experiment runs with one treatment. Only the run's rows are evidence
// (docs/control-plane/experiments.md). Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "api/policy/policy.h"
#include "engine/state/view.h"

namespace api::evidence {

// A document of this kind in the stream `controller-state` holds an experiment's latest run.
inline constexpr char kRunKind[] = "experiment-run";

struct ExperimentRun {
  // Reads what ToJson returns.
  static ExperimentRun From(const JsonValue& json);
  // Returns nothing if no controller has seen the experiment. Fails if the stream is damaged.
  static absl::StatusOr<std::optional<ExperimentRun>> In(const engine::View& view,
                                                         const std::string& experiment);
  JsonValue ToJson() const;
  bool operator==(const ExperimentRun&) const = default;
  std::optional<engine::Timestamp> started_at() const { return first_seen ? first_seen : since; }

  std::string treatment;  // See TreatmentDigest.
  // It is empty if the run had begun before any controller recorded runs.
  std::optional<engine::Timestamp> since = {};
  bool has_ended = false;
  // `maxDays` counts from this time if the run has no `since`, or one from a clock that was behind.
  std::optional<engine::Timestamp> first_seen = {};
};

// Covers the axis, the variants without their weights, and the treatment's own profile. The steps
// of a rollout therefore do not change it.
std::string TreatmentDigest(const policy::Policy& policy, const policy::Experiment& experiment);

// Returns what to record for an experiment of `policy` that is seen at `now`.
ExperimentRun NextRun(const std::optional<ExperimentRun>& recorded, const policy::Policy& policy,
                      const policy::Experiment& experiment, engine::Timestamp now);

}  // namespace api::evidence
