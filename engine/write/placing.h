// Decides when a committer lets the database place its batches, and prepares what such a batch
// needs (docs/internals/placed-writes.md). One thread; never blocks.

#pragma once

#include <atomic>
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

// All times are those of Clock::SinceBoot.
class PlacingPolicy {
 public:
  // Returns Pin::kNone if the next batch should be placed. `newest` is the view's `tx`.
  Pin Choose(Tx newest, Duration now);
  // Notes a commit of this process.
  void NoteCommit(Tx first, Tx last, Duration now);
  // The same for so many writes that were placed.
  void NotePlaced(Tx last, std::size_t writes, Duration now);
  // Notes that writes keep conflicting, so that taking the lock first is cheaper for a while.
  void NoteConflicts(Duration now);
  // Returns whether a batch was placed just before `now`. Any thread may call this function.
  bool IsPlacing(Duration now) const { return now < placing_until_.load(); }

 private:
  void NoteJournal(Tx newest, Duration now);

  std::optional<Tx> known_;  // The journal has had this transaction.
  Duration has_others_until_ = {};
  Duration paused_until_ = {};
  std::atomic<Duration> placing_until_ = Duration();
};

// Returns a journal that ends where the view does, on which a batch gets its provisional numbers.
LockedState ProvisionalState(const Catalogue& catalogue, const View& view, const Origin& origin);

}  // namespace engine::inline libhalo
