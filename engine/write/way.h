// A batch commits in one of three ways, and ChooseWay (way.cc) decides which one is tried next.
//
// All three append under the journal's lock, and are equally serializable and durable. They differ
// in what the batch is judged on, and so in which writes of other processes make it miss. A batch
// that misses writes nothing, and its commands are judged again.
//
//   way      it is judged on             it misses if others have   round trips
//   placed   the view at hand            changed what it has read   1
//   guessed  the view at hand            written anything at all    1
//   locked   the state under the lock    -                          2
//
// A placed call can also be late, which means that it has expired in the queue for the lock. That
// is no miss: its batch is placed again, by a call that may wait for longer.
//
// A process that writes alone guesses, which costs the database least. Where several processes
// write, most guesses would miss, so they place. The lock is the way that always works. Only the
// library's writes can be placed, because the server does not describe what its commands read. Only
// Postgres offers the first two ways, so on SQLite they decline every batch.
//
// A way may find that it cannot take the batch. It then leaves the commands in the queue, and says
// what stood in its way. The choice moves down the table from there, and begins anew after each
// batch. A way never calls another one. Each has a file of its own: placed_commit.h,
// guessed_commit.h and locked_commit.h.

#pragma once

#include <cstdint>

#include "engine/write/pin.h"
#include "engine/write/placing.h"

namespace engine::inline libhalo {

enum class CommitWay : std::uint8_t { kPlaced, kGuessed, kLocked };

struct WayChoice {
  CommitWay way;
  Pin pin;  // It says why the batch is not placed, and labels its writes in the metrics.
};

// Each way returns this, to say what it has done with the waiting commands.
struct WayResult {
  enum class Kind : std::uint8_t {
    // It has judged a batch and ended it, or has answered the one before. That includes a batch
    // that has missed or failed, whose commands are back in the queue.
    kDone,
    // With these, it has sent nothing to the database.
    kBatchIsPinned,   // Judging has shown that the batch cannot be placed, for the reason `pin`.
    kCannotPlaceNow,  // The journal cannot place at this moment, or a stream is not healthy.
    kCannotGuessNow,  // The journal offers no guess, or the view or the audit is not fit for it.
    kNeedsLock,       // No command waits, or one of the next has missed twice or has failed.
  };
  Kind kind = Kind::kDone;
  Pin pin = Pin::kNone;  // It is why the batch cannot be placed, as far as the way knows that.
};

// Returns the way to try after the result `last`. `policy` is null if this process never places.
// `newest` is the view's `tx`, and `now` is a time of Clock::SinceBoot. Never blocks.
WayChoice ChooseWay(WayResult last, PlacingPolicy* policy, Tx newest, Duration now);

}  // namespace engine::inline libhalo
