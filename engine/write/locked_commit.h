// The locked way of a commit (engine/write/way.h) takes the journal's lock first. It works on every
// backend and for every command, but other processes wait while this one judges.
//
// The batch closes when the lock is granted. The same round trip brings the news, and says whether
// the batch's fences hold and which of its retry keys have answers. The news is folded, the batch
// is judged on that newest state, and a second round trip appends and commits. A refusal is
// answered at once, or after the commit if a synchronous standby may lack that state.
//
// A command whose deadline passes during the wait for the lock is told so at once. The wait goes on
// for as long as any command has time that was there when it began. To give up with the first one
// would send the others to the end of the queue for the lock again and again.

#pragma once

#include "engine/write/commit_context.h"

namespace engine::inline libhalo {

// Commits the next batch. It blocks on the database, and waits for the lock until `patience`. No
// other way follows this one, so it has no WayResult: if it cannot begin, the commands fail.
void CommitLocked(CommitContext& context, Pin pin, Deadline patience);

}  // namespace engine::inline libhalo
