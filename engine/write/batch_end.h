// Ends a batch after the database has replied, whichever way (engine/write/way.h) has sent it. Each
// command either gets its answer, or goes back to the queue with a later PendingCommand::Stage.
// Only EndUnknown blocks.

#pragma once

#include <optional>

#include "engine/write/batch.h"
#include "engine/write/commit_context.h"

namespace engine::inline libhalo {

// Gives the held answers to their commands if the transaction has committed. Otherwise each of
// those commands is judged again, at most twice. The batch's other commands stay in it.
void EndHeldAnswers(CommitContext& context, Batch& batch, const CommitOutcome& outcome);

// Folds the rows, which follow the tails of `state`, and answers the commands.
void EndCommitted(CommitContext& context, Batch& batch, const LockedState& state);

// Ends a placed or guessed batch that has written nothing although it `assumed` that it could.
// `found` is what the database has found instead. With it, the news is folded, a retry gets its
// stored answer, and a command that has missed for the first time may try once more without the
// lock. Every other command needs the lock from now on.
void EndMissed(CommitContext& context, Batch& batch, const Question& assumed,
               const std::optional<LockedState>& found);

// Ends a placed batch whose call has expired in the queue for the lock. It does not count as a
// miss, because a turn under the lock would make that queue longer, and all other calls late too.
void EndLate(CommitContext& context, Batch& batch, const std::optional<LockedState>& found);

// Ends a batch whose transaction has failed. If that may be the fault of a command, each is tried
// alone, so that only the guilty one gets the error. If the store was at fault, they are tried
// together once more before that.
void EndFailed(CommitContext& context, Batch& batch, const absl::Status& why);

// Finds out whether a guessed or locked batch has committed (engine/write/commit_resolution.h), and
// ends it accordingly. A guessed one `expires`.
void EndUnknown(CommitContext& context, Batch& batch, const LockedState& state,
                std::optional<Timestamp> expires = {});

// These are the single steps, for the ways that fold their rows differently.

// Notes that `origin` has acknowledged a commit. The work on it `began`, and it was `sent`, at
// these times of Clock::SinceBoot.
void NoteAcknowledged(CommitContext& context, const Origin& origin, Duration began, Duration sent);
// Notes that the rows of a guessed or locked batch are in the journal, and are this process's own.
void NoteOwnRows(CommitContext& context, const Batch& batch);
// Counts a committed batch, and answers its commands.
void AnswerBatch(CommitContext& context, Batch& batch);

}  // namespace engine::inline libhalo
