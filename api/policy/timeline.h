// Formats the times of a rollout's timeline. Thread-safe; never blocks.

#pragma once

#include <chrono>
#include <string>

namespace api {

// Returns `1d12h`, `30m` or `0`.
std::string InDays(std::chrono::seconds time);

}  // namespace api
