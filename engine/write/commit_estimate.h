// CommitEstimate says how much time a command needs to outlive its batch. A batch has the earliest
// deadline of its commands, so one that is nearly out of time would fail all the others.

#pragma once

#include <algorithm>
#include <array>

#include "engine/base/clock.h"

namespace engine::inline libhalo {

// One thread has it. It never blocks. `now` is on the boot clock.
class CommitEstimate {
 public:
  // Notes how long the store took over a successful commit.
  void Note(Duration took, Duration now) {
    recent_[count_++ % recent_.size()] = took;
    auto sorted = recent_;
    std::ranges::sort(sorted);
    usual_ = sorted[sorted.size() / 2];  // The median leaves out a single stall.
    noted_at_ = now;
  }

  // A command needs the time of a usual commit. One that has `waited` needs that much more, up to a
  // limit, because a queue means more judging and a larger batch.
  Duration Needed(Duration waited, Duration now) const {
    const Duration usual = now - noted_at_ < kLifetime + usual_ ? usual_ : Duration::zero();
    return usual + std::min(waited, std::chrono::milliseconds(100) + usual);
  }

 private:
  // Refused commands give no new times, so the old ones must expire.
  static constexpr Duration kLifetime = std::chrono::seconds(2);

  std::array<Duration, 5> recent_ = {};
  std::size_t count_ = 0;
  Duration usual_ = {};
  Duration noted_at_ = {};
};

}  // namespace engine::inline libhalo
