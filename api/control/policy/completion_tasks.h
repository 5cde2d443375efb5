// The route of a rollout and `halo rollout plan` share this. Thread-safe; never blocks.

#pragma once

#include <string>

#include "api/policy/policy.h"

namespace api {

// Returns what a person has to do when the rollout completes.
JsonArray TasksOnCompletion(const policy::Policy& policy, const std::string& rollout);

}  // namespace api
