// Guesser keeps what this process last saw of the journal's end and of the store's clock, and
// decides whether an optimistic transaction is worth trying. A wrong guess only costs a round trip,
// because the append procedure compares all of it under the lock.
// docs/internals/journal.md#timers lists its timers.
//
// Thread-safe; never blocks.

#pragma once

#include <optional>
#include <span>

#include "engine/base/mutex.h"
#include "engine/postgres/journal/clock_estimate.h"
#include "engine/postgres/sql/rows.h"

namespace engine::postgres::inline libhalo {

struct Guess {
  AllTails ends;
  ClockEstimate clock;
  Duration lifetime = {};  // A transaction on this guess expires that long after its time.
  // The same for a placed call. Others' commits do not spoil that, so it may wait for longer.
  Duration placed_lifetime = {};
};

class Guesser {
 public:
  // A guess lives for `lifetime` and a round trip. With zero there is never one.
  Guesser(const Catalogue& catalogue, Duration lifetime)
      : catalogue_(catalogue), lifetime_(lifetime) {}

  // Notes ends that were read under the lock. They replace whatever was known.
  void SawLocked(AllTails ends);
  // Notes ends that were read without it, which a commit of ours may have overtaken.
  void SawEnds(AllTails ends);
  // Notes rows that `origin` has, ascending within each stream.
  void SawRows(const Origin& origin, std::span<const Record> rows);
  void SawClock(const Origin& origin, const ClockSample& sample);
  // Notes whether another writer came first, in a transaction that took this long.
  void NoteAttempt(bool was_overtaken, Duration took, std::size_t rows = 0);
  // Notes a transaction that gave up its wait for the lock after this long.
  void NoteBusyLock(Duration took);
  // Notes how long a placed call took, whatever its outcome.
  void NotePlacedCall(Duration took);
  // Works as NoteAttempt for a transaction that read under the lock. It can only prolong or end a
  // contention.
  void NoteLockedAttempt(bool was_overtaken, Duration took);

  Tx last_tx() const;
  // Returns the known end of a chained stream that `after` leaves out, if there is one.
  std::optional<StreamCursor> ChainBeside(const Cursors& after) const;
  // Empty when the clock was last read too long ago.
  std::optional<Guess> Latest() const;
  // The same, but also empty while other writers keep coming first.
  std::optional<Guess> Current() const;

 private:
  const Catalogue& catalogue_;
  const Duration lifetime_;
  mutable Mutex mutex_;
  std::optional<AllTails> ends_ ABSL_GUARDED_BY(mutex_);
  Origin clock_origin_ ABSL_GUARDED_BY(mutex_);
  ClockEstimate clock_ ABSL_GUARDED_BY(mutex_);
  Duration sampled_at_ ABSL_GUARDED_BY(mutex_) = {};
  int overtaken_ ABSL_GUARDED_BY(mutex_) = 0;        // Attempts in a row.
  Duration slow_call_ ABSL_GUARDED_BY(mutex_) = {};  // It fades with each quicker placed call.
  Duration contended_until_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace engine::postgres::inline libhalo
