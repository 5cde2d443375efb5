// The placed way of a commit (engine/write/way.h) lets the database number and date the rows.
//
// The batch is judged on the view at hand, and its rows get provisional numbers. One call sends
// them together with what the commands have read. The database appends them at the journal's end,
// wherever that is by now, unless a newer row changes something that was read. The reply has all
// rows that the view lacks, those of the batch included.
//
// A command that depends on the numbers or the time of its rows cannot be placed. It pins the whole
// batch (engine/write/pin.h), which often shows only once the command has been judged.
// docs/internals/placed-writes.md explains the database's side.

#pragma once

#include "engine/write/commit_context.h"
#include "engine/write/way.h"

namespace engine::inline libhalo {

// Tries to place the next batch, for which this way was chosen at the time `began`. Blocks on the
// database. REQUIRES: the view has all rows that this committer has committed.
WayResult CommitPlaced(CommitContext& context, Duration began);

}  // namespace engine::inline libhalo
