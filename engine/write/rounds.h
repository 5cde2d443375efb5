// Commands that conflict can share a commit, in later rounds of a batch
// (docs/internals/journal.md#rounds).
//
// For example, an account has a balance of 100. Its record is at position 1, and the journal ends
// with `tx` 1. Three deposits of 10, 20 and 30 wait, and each sets Proposal::shares_commit.
//
//   round  deposit  its view             balance read  result
//   1      10       committed, tx 1      100           110 at position 2, tx 2
//   1      20       committed, tx 1      100           conflict
//   1      30       committed, tx 1      100           conflict
//   2      20       uncommitted, tx 2    110           130 at position 3, tx 3
//   3      30       uncommitted, tx 3    130           160 at position 4, tx 4
//
// In the first round, the committer judges all three on the committed view. The batch keeps the
// first deposit. The other two have read the balance that the first changes, so their proposals are
// dropped, and the committer passes them to JudgeLaterRounds.
//
// The second round has a private view that includes the row of the first deposit. The second
// deposit is judged again on that view, and is kept. The third is not judged in this round, because
// what it read last time shows that it would conflict again. It is judged in the third round, on a
// view that has both rows.
//
// All three then commit in one database transaction, and only then are they answered. Each has a
// `tx` of its own, and the time of each round is one microsecond after that of the round before.
// The test RoundsTest.ThreeDepositsToOneAccountTakeThreeRoundsAndOneCommit runs this example.

#pragma once

#include <deque>

#include "engine/write/batch.h"

namespace engine::inline libhalo {

// Removes the commands that later rounds have judged, and returns their number. It judges none
// after `end`. Never blocks.
std::size_t JudgeLaterRounds(std::deque<PendingCommand>& deferred, const View& view,
                             const LockedState& state, Deadline end, Batch& batch);

}  // namespace engine::inline libhalo
