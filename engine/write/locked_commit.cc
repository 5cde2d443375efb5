#include "engine/write/locked_commit.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/state/history.h"
#include "engine/write/batch_end.h"
#include "engine/write/judging.h"
#include "engine/write/writers_view.h"

namespace engine::inline libhalo {
namespace {

// What is asked and answered under one grant of the lock.
struct LockedTurn {
  CommandQueue::Commands commands;
  Question question;
  LockedState state;
};

// No command may be judged at a time before its arrival: a revocation would miss what was issued
// in between.
void PutBackLate(CommitContext& context, LockedTurn& turn) {
  const Duration read_after = turn.state.read_after.value_or(Duration::max());
  const auto late = std::ranges::stable_partition(turn.commands, [&](const auto& pending) {
    return GUARD("committer.clock-after-arrival", pending.arrived <= read_after);
  });
  context.queue.PutBack(
      {std::make_move_iterator(late.begin()), std::make_move_iterator(late.end())});
  turn.commands.erase(late.begin(), late.end());
}

// Opens a transaction for the commands that wait when the lock is granted, and folds its news.
// It reads a backlog of more than a page without the lock, so that nobody waits for a replica that
// was far behind.
absl::StatusOr<std::unique_ptr<Transaction>> BeginCaughtUp(CommitContext& context,
                                                           Deadline patience, LockedTurn& turn) {
  while (true) {
    Question asked{.after = context.follower.cursors()};
    context.queue.AddTermsOfNext(asked);
    ASSIGN_OR_RETURN(std::unique_ptr<Transaction> transaction,
                     context.journal.BeginAsking(asked, patience));
    turn.commands = context.queue.TakeNext();
    if (turn.commands.empty()) {
      return transaction;
    }
    turn.question = QuestionOf(turn.commands, context.follower.cursors());
    ASSIGN_OR_RETURN(turn.state, transaction->Read(turn.question));
    for (PendingCommand& pending : turn.commands) {
      pending.is_key_unchecked &= turn.state.lacks_optional_answers;
    }
    const bool delivered = context.follower.Deliver(turn.state.news);
    const bool believed = GUARD("committer.origin", delivered);
    if (believed && turn.state.news.complete) {
      PutBackLate(context, turn);
      return transaction;
    }
    transaction.reset();
    context.queue.PutBack(std::move(turn.commands));
    turn.commands.clear();
    if (!believed) {
      RETURN_IF_ERROR(ConfirmHistory(context.journal, context.follower, patience));
      continue;
    }
    RETURN_IF_ERROR(CatchUpFully(context.journal, context.follower, patience));
  }
}

}  // namespace

void CommitLocked(CommitContext& context, Pin pin, Deadline patience) {
  const Duration began = context.options.clock->SinceBoot();
  LockedTurn turn;
  auto transaction = BeginCaughtUp(context, patience, turn);
  if (!transaction.ok()) {
    context.queue.PutBack(std::move(turn.commands));
    // A store may give up a little before the deadline, or at one of its own: to ask it again at
    // once for what time is left would be in vain, again and again.
    return absl::IsDeadlineExceeded(transaction.status())
               ? context.queue.GiveUp(patience, transaction.status())
               : context.queue.FailAll(transaction.status());
  }
  if (turn.commands.empty()) {
    return;  // All have left meanwhile.
  }
  const ViewPtr view = context.follower.ViewForWriters();
  if (const absl::Status fits = CheckTails(*view, turn.state); !fits.ok()) {
    transaction->reset();
    context.queue.PutBack(std::move(turn.commands));
    context.queue.FailAll(fits);
    return ConfirmAnew(context.journal, context.follower, patience);
  }
  Batch batch = NewBatch(context, {.way = CommitWay::kLocked,
                                   .pin = pin,
                                   .fences = turn.question.fences,
                                   .audit_health = AuditHealth(context, turn.state)});
  JudgeAll(context, turn.commands, *view, turn.state, batch);
  context.queue.PutBack(std::move(turn.commands));
  if (batch.empty() && !batch.holds_answers()) {
    return;  // This rolls the transaction back.
  }
  const Duration sent = context.options.clock->SinceBoot();
  CommitOutcome outcome;
  if (!batch.empty()) {
    if (const Dependencies* changes = batch.dependencies(); changes && changes->declarations != 0) {
      (*transaction)->NoteChanges(*changes);
    }
    outcome.why = (*transaction)->Append(batch.rows(), batch.answers());
  }
  if (outcome.why.ok()) {
    outcome = (*transaction)->Commit(batch.EarliestDeadline());
  }
  transaction->reset();
  EndHeldAnswers(context, batch, outcome);
  if (batch.empty()) {
    return;
  }
  switch (outcome.kind) {
    case CommitOutcome::Kind::kCommitted:
      NoteAcknowledged(context, turn.state.news.origin, began, sent);
      return EndCommitted(context, batch, turn.state);
    case CommitOutcome::Kind::kFailed:
      return EndFailed(context, batch, outcome.why);
    case CommitOutcome::Kind::kUnknown:
      return EndUnknown(context, batch, turn.state);
  }
}

}  // namespace engine::inline libhalo
