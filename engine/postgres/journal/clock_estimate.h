// ClockEstimate brackets the store's clock between round trips. The store read each sample after
// the request was sent and before the reply arrived, which bounds its offset from the boot clock.
//
// Thread-compatible; never blocks. Local times are those of Clock::SinceBoot.

#pragma once

#include <optional>

#include "engine/base/clock.h"

namespace engine::postgres::inline libhalo {

struct ClockSample {
  Duration sent = {};
  Timestamp read;
  Duration replied = {};
};

class ClockEstimate {
 public:
  // Narrows the bounds. A sample outside them shows that the clock was set, and replaces them.
  void Add(const ClockSample& sample);

  // At local time `when` the store's clock is between these. REQUIRES: a sample was added.
  Timestamp Earliest(Duration when) const;
  Timestamp Latest(Duration when) const;

 private:
  Duration DriftUntil(Duration when) const;

  std::optional<Duration> sampled_at_;
  Duration least_offset_ = {};
  Duration most_offset_ = {};
};

}  // namespace engine::postgres::inline libhalo
