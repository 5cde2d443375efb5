// Judges a rollout's live step with the evidence that a command's flags name. Blocks.

#pragma once

#include "api/cli/document_commands.h"
#include "api/policy/rollouts/state.h"

namespace api::cli {

struct Assessment {
  rollouts::State state;  // It has no history unless the flags name a server or a data directory.
  std::vector<rollouts::StepGate> gates = {};
  JsonObject decision = {};
};

// Returns the server's view of the rollout. Fails if the server cannot verify its state.
absl::StatusOr<JsonValue> FetchRollout(const RolloutFlags& flags);

// Without ClickHouse, it takes the metrics that the controller saw last. `directory` has the
// policy.
absl::StatusOr<Assessment> Assess(const RolloutFlags& flags, const rollouts::Rollout& rollout,
                                  const std::string& directory);

}  // namespace api::cli
