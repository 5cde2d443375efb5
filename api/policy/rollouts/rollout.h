// A rollout of a policy and the step that it has reached. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "api/policy/policy.h"

namespace api::rollouts {

// The policy must outlive it.
struct Rollout {
  const policy::Policy& policy;
  const std::string& name;
  const JsonValue& json;
  const policy::Experiment* experiment = nullptr;
  std::string status;
  int live = -1;  // The index of the live step, or -1 before the first.
  bool is_experiment_running = false;

  int step_count() const;
  // Returns null for an index that has no step.
  const JsonValue& step(int index) const;
  bool has_ended() const { return status == "aborted" || status == "completed"; }
};

// Fails with kNotFound, or with kFailedPrecondition if it is not clear which step is live.
absl::StatusOr<Rollout> ReadRollout(const policy::Policy& policy, const std::string& name);

// Whether the step moves a whole ring to the release. Other steps work through the experiment.
bool IsRingWide(const JsonValue& step);

}  // namespace api::rollouts
