#include "engine/write/placed_commit.h"

#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "engine/base/status_macros.h"
#include "engine/write/batch_end.h"
#include "engine/write/commit_resolution.h"
#include "engine/write/judging.h"
#include "engine/write/writers_view.h"

namespace engine::inline libhalo {
namespace {

// Returns a journal that ends where the view does, on which a batch gets its provisional numbers.
LockedState ProvisionalState(const Catalogue& catalogue, const View& view, const Origin& origin) {
  LockedState state;
  state.news.origin = origin;
  state.last_tx = view.tx;
  state.now = view.at;
  for (const StreamSpec& spec : catalogue) {
    StreamTail& tail = state.tails.emplace_back();
    tail.stream = spec.id;
    if (const StreamView* stream = view.Find(spec.id)) {
      tail.position = stream->position;
      tail.digest = stream->digest;
    }
  }
  return state;
}

// Forgets that the batch was judged, so that another way can judge its commands again.
void PutBackPinned(CommitContext& context, Batch& batch) {
  std::vector<PendingCommand> taken = batch.TakeBackAll();
  context.queue.PutBack(
      {std::make_move_iterator(taken.begin()), std::make_move_iterator(taken.end())});
  MutexLock lock(context.mutex);
  context.counters.commands -= taken.size();
}

void SendPlaced(CommitContext& context, PlacedTransaction& transaction, Batch& batch,
                const View& view, Duration began) {
  Question assumed{.after = view.cursors()};
  batch.AddTermsTo(assumed);
  const Duration sent = context.options.clock->SinceBoot();
  const auto [outcome, found, is_late] =
      transaction.Commit({batch.rows(), batch.answers(), assumed, view.tx, *batch.dependencies()},
                         batch.EarliestDeadline());
  if (outcome.kind == CommitOutcome::Kind::kFailed) {
    return is_late ? EndLate(context, batch, found) : EndMissed(context, batch, assumed, found);
  }
  std::optional<Tx> last_tx;
  if (found) {
    last_tx = found->last_tx;
    batch.NoteCheckedReads(found->last_tx);
    NoteAcknowledged(context, transaction.origin(), began, sent);
  }
  EndHeldAnswers(context, batch, outcome);
  const auto resolve = [&](Deadline deadline) -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(last_tx, transaction.Resolve(deadline));
    return last_tx.has_value();
  };
  if (!found && (batch.empty() || !AskUntilResolved(context, batch, resolve).value_or(false))) {
    return EndMissed(context, batch, assumed, std::nullopt);  // The locked way finds the cause.
  }
  // The writes are durable, so they are answered even if this process cannot fold them yet.
  if (!(found && context.follower.Deliver(found->news) && found->news.complete) && !batch.empty()) {
    CatchUpFully(context.journal, context.follower, batch.EarliestDeadline()).IgnoreError();
  }
  if (last_tx && !batch.empty()) {
    context.policy.NoteCommit(Tx{Raw(*last_tx) - batch.size() + 1}, *last_tx,
                              context.options.clock->SinceBoot());
    batch.NotePlace(*last_tx);
    // A call costs the database far more than a row, so the writers that come back share the next.
    const std::size_t expected = context.queue.waiting() + batch.size();
    AnswerBatch(context, batch);
    context.queue.Linger(context.options.lingers ? expected : 0);
  }
}

}  // namespace

WayResult CommitPlaced(CommitContext& context, Duration began) {
  CommandQueue::Commands commands = context.queue.TakeNextUnlessLockIsNeeded();
  if (commands.empty()) {
    return {WayResult::Kind::kNeedsLock};
  }
  const auto transaction = context.journal.BeginPlaced();
  const ViewPtr view = context.follower.ViewForWriters();
  const LockedState state = ProvisionalState(context.journal.catalogue(), *view,
                                             transaction ? transaction->origin() : Origin());
  if (!transaction || view->cursors().size() < view->streams.size() || !view->Whole().ok() ||
      !context.follower.Deliver(state.news)) {
    context.queue.PutBack(std::move(commands));
    return {WayResult::Kind::kCannotPlaceNow};
  }
  Batch batch = NewBatch(context, {.way = CommitWay::kPlaced, .pin = Pin::kNone});
  JudgeAll(context, commands, *view, state, batch);
  const Pin pin = batch.FinalPin(commands);
  if (pin == Pin::kConflict) {
    context.policy.NoteConflicts(began);
  }
  context.queue.PutBack(std::move(commands));
  if (pin != Pin::kNone) {
    PutBackPinned(context, batch);
    return {WayResult::Kind::kBatchIsPinned, pin};
  }
  if (!batch.empty() || batch.holds_answers()) {
    SendPlaced(context, *transaction, batch, *view, began);
  }
  return {WayResult::Kind::kDone};
}

}  // namespace engine::inline libhalo
