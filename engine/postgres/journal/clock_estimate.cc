#include "engine/postgres/journal/clock_estimate.h"

#include <algorithm>
#include <chrono>

#include "engine/base/guard.h"

namespace engine::postgres::inline libhalo {

// NTP slews each of the two clocks by at most 0.05 %.
Duration ClockEstimate::DriftUntil(Duration when) const {
  return std::chrono::abs(when - sampled_at_.value_or(when)) / 1000;
}

void ClockEstimate::Add(const ClockSample& sample) {
  const std::chrono::microseconds read(sample.read.micros);
  Duration least = read - sample.replied;
  Duration most = read + std::chrono::microseconds(1) - sample.sent;  // The store rounds down.
  const Duration known_least = least_offset_ - DriftUntil(sample.replied);
  const Duration known_most = most_offset_ + DriftUntil(sample.replied);
  if (sampled_at_ && GUARD("postgres.clock-was-set", least <= known_most && known_least <= most)) {
    least = std::max(least, known_least);
    most = std::min(most, known_most);
  }
  sampled_at_ = sample.replied;
  least_offset_ = least;
  most_offset_ = most;
}

Timestamp ClockEstimate::Earliest(Duration when) const {
  const Duration time = when + least_offset_ - DriftUntil(when);
  return {std::chrono::floor<std::chrono::microseconds>(time).count()};
}

Timestamp ClockEstimate::Latest(Duration when) const {
  const Duration time = when + most_offset_ + DriftUntil(when);
  return {std::chrono::ceil<std::chrono::microseconds>(time).count()};
}

}  // namespace engine::postgres::inline libhalo
