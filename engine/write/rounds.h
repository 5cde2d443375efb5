// Commands that conflict can share a commit, in later rounds of a batch
// (docs/internals/journal.md#rounds).

#pragma once

#include <deque>

#include "engine/write/batch.h"

namespace engine::inline libhalo {

// Removes the commands that later rounds have judged, and returns their number. It judges none
// after `end`. Never blocks.
std::size_t JudgeLaterRounds(std::deque<PendingCommand>& deferred, const View& view,
                             const LockedState& state, Deadline end, Batch& batch);

}  // namespace engine::inline libhalo
