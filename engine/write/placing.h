// PlacingPolicy remembers what ChooseWay (engine/write/way.h) needs to know of the recent past:
// whether other processes write, and whether placed batches keep conflicting with theirs.
// docs/internals/journal.md#timers lists its timers. One thread has it, and it never blocks.

#pragma once

#include <functional>
#include <optional>

#include "engine/backend/placement.h"
#include "engine/state/view.h"
#include "engine/write/footprint.h"

namespace engine::inline libhalo {

// Adds what a command has read and changed on a view. Only the owner of the projections knows what
// their facts mean.
using Describe = std::function<void(const Footprint&, const View&, Dependencies&)>;

// The database checks a placed batch row by row, while it holds the lock.
inline constexpr std::size_t kMaxPlacedRows = 1000;
// It also compares each newer row with all that the batch has read.
inline constexpr std::size_t kMaxPlacedPrefixes = 100;
inline constexpr std::size_t kMaxPlacedReads = 2000;  // Keys and facts count together.

// All times are those of Clock::SinceBoot.
class PlacingPolicy {
 public:
  // Notes that the journal has the transaction `newest`, which is another process's if it is new.
  void NoteJournal(Tx newest, Duration now);
  // Notes another sign that others write, such as a queue for the lock.
  void NoteOtherWriters(Duration now);
  // Notes a commit of this process.
  void NoteCommit(Tx first, Tx last, Duration now);
  // Notes that writes keep conflicting, so that placing them is not worth trying for a while.
  void NoteConflicts(Duration now);

  bool HasOtherWriters(Duration now) const { return now < has_others_until_; }
  bool IsPausedByConflicts(Duration now) const { return now < paused_until_; }

 private:
  std::optional<Tx> known_;  // The journal has had this transaction.
  Duration has_others_until_ = {};
  Duration paused_until_ = {};
};

}  // namespace engine::inline libhalo
