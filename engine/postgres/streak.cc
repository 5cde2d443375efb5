#include "engine/postgres/streak.h"

#include <algorithm>
#include <utility>

#include "engine/append_check.h"

namespace engine::postgres {

void Streak::Committed(Guess before, std::span<const Record> rows, const ClockSample& sample) {
  AllTails& ends = before.ends;
  MutexLock lock(mutex_);
  const bool follows = commits_ > 0 && ends.origin == guess_.ends.origin &&
                       ends.last_tx == guess_.ends.last_tx && sample.sent - committed_at_ < pause_;
  // A stream of a newer release has a tail that we could not expect.
  commits_ = ends.has_unknown_streams ? 0 : std::min(follows ? commits_ + 1 : 1, kLength);
  committed_at_ = SystemClock().SinceBoot();
  before.clock = follows ? guess_.clock : ClockEstimate();
  before.clock.Add(sample);
  ends.tails = TailsAfter(catalogue_, std::move(ends.tails), rows);
  ends.last_tx = rows.back().tx;
  ends.now = rows.back().at;
  guess_ = std::move(before);
}

void Streak::End() {
  MutexLock lock(mutex_);
  commits_ = 0;
}

std::optional<Guess> Streak::Current() const {
  MutexLock lock(mutex_);
  if (commits_ < kLength || SystemClock().SinceBoot() - committed_at_ >= pause_) {
    return std::nullopt;
  }
  return guess_;
}

}  // namespace engine::postgres
