// CommitEstimate says how much time a command needs to outlive its batch. A batch has the earliest
// deadline of its commands, so one that is nearly out of time would fail all the others.

#pragma once

#include <algorithm>
#include <array>

#include "engine/base/clock.h"

namespace engine::inline libhalo {

// One thread has it. It never blocks.
class CommitEstimate {
 public:
  // Notes how long the store took over a commit, whatever the outcome.
  void Note(Duration took) { recent_[count_++ % recent_.size()] = took; }

  // The median leaves out a single stall. The constant covers the judging and a larger batch.
  Duration Needed() const {
    auto sorted = recent_;
    std::ranges::sort(sorted);
    return std::chrono::milliseconds(100) + 2 * sorted[sorted.size() / 2];
  }

 private:
  std::array<Duration, 5> recent_ = {};
  std::size_t count_ = 0;
};

}  // namespace engine::inline libhalo
