// A rollout's timeline: what each step does, and when it can start at the earliest. Thread-safe;
// never blocks.

#pragma once

#include <chrono>
#include <string>

#include <absl/status/statusor.h>

#include "api/policy/policy.h"

namespace api {

// Writes the document, its timeline and the controller's encoded `state`, unless that is empty.
void WriteRollout(const policy::Policy& policy, const policy::Document& rollout, JsonWriter& json,
                  const absl::StatusOr<std::string>& state = "");

// Returns `1d12h`, `30m` or `0`.
std::string InDays(std::chrono::seconds time);

}  // namespace api
