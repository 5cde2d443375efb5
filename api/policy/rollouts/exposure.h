// Tracks for how long the live step's treatment has had traffic. Thread-safe; never blocks.

#pragma once

#include "api/policy/rollouts/gates.h"
#include "api/policy/rollouts/state.h"

namespace api::rollouts {

// Returns a digest of the rollout's `change` and its experiment's treatment, or "" if the policy
// gives the live step no traffic.
std::string ExposedTreatment(const Rollout& rollout);

// Returns what to record at `now`, once `state` has entered the live step. `since` is the start of
// the experiment's run, and `killed_at` the time of its kill.
Exposure NextExposure(const Rollout& rollout, const State& state,
                      std::optional<engine::Timestamp> since,
                      std::optional<engine::Timestamp> killed_at, engine::Timestamp now);

// Returns the bake, the start of the evidence and the last report. What `state` has recorded about
// another treatment is left out.
StepEvidence RecordedEvidence(const Rollout& rollout, const State& state, engine::Timestamp now);

}  // namespace api::rollouts
