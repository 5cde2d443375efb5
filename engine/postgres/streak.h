// Streak notices that this process is the only busy writer, and remembers how its last commit left
// the journal. Optimistic transactions start from that.
//
// Thread-safe; never blocks.

#pragma once

#include <optional>
#include <span>
#include <string>

#include "engine/base/mutex.h"
#include "engine/postgres/clock_estimate.h"
#include "engine/postgres/rows.h"

namespace engine::postgres {

struct Guess {
  AllTails ends;
  std::string standby_names;  // The value of synchronous_standby_names that was last checked.
  ClockEstimate clock = {};
};

class Streak {
 public:
  // A streak is this many commits of ours in a row, each begun within `pause` of the one before.
  static constexpr int kLength = 8;

  // With a `pause` of zero there is never a streak.
  Streak(const Catalogue& catalogue, Duration pause) : catalogue_(catalogue), pause_(pause) {}

  // Notes a commit of `rows` on top of `before`, whose clock is ignored.
  void Committed(Guess before, std::span<const Record> rows, const ClockSample& sample);
  // Notes a wrong guess or an error.
  void End();

  Duration pause() const { return pause_; }
  // Empty while there is no streak.
  std::optional<Guess> Current() const;

 private:
  const Catalogue& catalogue_;
  const Duration pause_;
  mutable Mutex mutex_;
  Guess guess_ ABSL_GUARDED_BY(mutex_);
  int commits_ ABSL_GUARDED_BY(mutex_) = 0;
  Duration committed_at_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace engine::postgres
