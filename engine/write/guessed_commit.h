// The guessed way of a commit (engine/write/way.h) assumes that nobody else has written since this
// process last saw the journal. The journal calls that an optimistic transaction.
//
// The batch is judged without the lock, and its rows get their final numbers. One call takes the
// lock, and commits them only if the journal ends as guessed, the batch's fences hold, and its
// retry keys are new. Refusals wait for the same check. A miss brings the news.
//
// The journal decides whether a guess is worth trying. Postgres offers none while other writers
// keep coming first (engine/postgres/journal/guesser.h), so such a batch goes on to the lock.
//
// A committed batch is folded and answered while the database writes the next one. That next batch
// is judged on a view which lacks those rows, so it leaves out the commands that touch them. If a
// call takes longer than that work, the library answers first, so that all its writers share the
// next call.

#pragma once

#include <memory>
#include <vector>

#include "engine/write/batch.h"
#include "engine/write/commit_context.h"
#include "engine/write/way.h"

namespace engine::inline libhalo {

// The work that remains to be done for guessed batches which have committed.
struct Leftovers {
  struct Unanswered {
    Batch batch;
    LockedState state;
  };

  std::unique_ptr<Unanswered> last;  // It is neither folded nor answered.
  std::vector<News> audit;           // These are answered, but the audit's follower lacks them.
};

// Tries to commit the next batch on a guess, and leaves the rest of its work in `left`. If it
// cannot guess but a batch is unanswered, it answers that one instead. Blocks on the database.
WayResult CommitGuessed(CommitContext& context, Pin pin, Leftovers& left);

// Does that work now. Call it before another way runs, and before the thread waits for commands.
void FinishLeftovers(CommitContext& context, Leftovers& left);

}  // namespace engine::inline libhalo
