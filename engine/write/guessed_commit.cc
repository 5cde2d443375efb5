#include "engine/write/guessed_commit.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/write/batch_end.h"
#include "engine/write/judging.h"
#include "engine/write/writers_view.h"

namespace engine::inline libhalo {
namespace {

constexpr int kMaxDeferrals = 2;
// It takes about this long to fold a write, wake its writer, and judge that writer's next one.
constexpr Duration kWorkOfOneWrite = std::chrono::microseconds(25);

// Returns false if no batch is unanswered.
bool AnswerLast(CommitContext& context, Leftovers& left) {
  const std::unique_ptr<Leftovers::Unanswered> last = std::move(left.last);
  if (last == nullptr) {
    return false;
  }
  context.follower.Deliver(left.audit.emplace_back(OwnNews(last->batch.rows(), last->state)));
  AnswerBatch(context, last->batch);
  return true;
}

// The view must be the expected state, or lack exactly the rows of the last batch.
bool MayGuess(CommitContext& context, const LockedState& expected, const View& view,
              const Leftovers::Unanswered* last) {
  const bool lacks_last = last != nullptr && last->state.news.origin == expected.news.origin &&
                          last->batch.rows().back().tx == expected.last_tx &&
                          CheckTails(view, last->state).ok();
  const bool owes =
      context.options.debts != nullptr && !context.options.debts->Oldest(view, 1).empty();
  return !owes && AuditHealth(context, expected).ok() && context.follower.Deliver(expected.news) &&
         GUARD("committer.expected-view", lacks_last || CheckTails(view, expected).ok());
}

// A batch that takes most of a guess's lifetime would be judged and sent twice in vain.
bool AreBatchesTooSlow(CommitContext& context, const OptimisticTransaction& transaction) {
  const Timestamp began = transaction.expected().clock.value_or(transaction.expected().now);
  const std::chrono::microseconds lifetime(transaction.expires().micros - began.micros);
  context.has_guess_expired = context.has_guess_expired && context.last_judging >= lifetime / 2;
  return context.has_guess_expired;
}

void SendGuessed(CommitContext& context, OptimisticTransaction& transaction, Batch batch,
                 Duration began, Leftovers& left) {
  Question assumed{.after = context.follower.cursors()};
  batch.AddTermsTo(assumed);
  const Duration sent = context.options.clock->SinceBoot();
  const auto [outcome, found] =
      transaction.CommitIf(assumed, batch.rows(), batch.answers(), batch.EarliestDeadline(),
                           [&] { FinishLeftovers(context, left); });
  FinishLeftovers(context, left);
  if (outcome.kind == CommitOutcome::Kind::kFailed) {
    context.has_guess_expired = found && found->last_tx == transaction.expected().last_tx;
    return EndMissed(context, batch, assumed, found);
  }
  EndHeldAnswers(context, batch, outcome);
  if (batch.empty()) {
    return;
  }
  if (outcome.kind == CommitOutcome::Kind::kUnknown) {
    return EndUnknown(context, batch, transaction.expected(), transaction.expires());
  }
  NoteAcknowledged(context, transaction.expected().news.origin, began, sent);
  NoteOwnRows(context, batch);
  const std::size_t writers = context.queue.waiting() + batch.size();
  left.last = std::make_unique<Leftovers::Unanswered>(std::move(batch), transaction.expected());
  {
    MutexLock lock(context.mutex);
    ++context.counters.optimistic;
  }
  // If this batch were answered during the next call, its writers would wait for two calls each.
  if (context.options.lingers && writers > 1 &&
      kWorkOfOneWrite * writers < context.options.clock->SinceBoot() - sent) {
    AnswerLast(context, left);
    context.queue.Linger(writers);
  }
}

}  // namespace

WayResult CommitGuessed(CommitContext& context, Pin pin, Leftovers& left) {
  const Duration began = context.options.clock->SinceBoot();
  // The commands are taken first, so that the transaction's clock is not before their arrival.
  CommandQueue::Commands commands = context.queue.TakeNextUnlessLockIsNeeded();
  if (commands.empty()) {
    return {AnswerLast(context, left) ? WayResult::Kind::kDone : WayResult::Kind::kNeedsLock, pin};
  }
  // A command that conflicts with every batch would wait for as long as one is not yet folded.
  const bool is_starving = std::ranges::any_of(
      commands, [](const auto& pending) { return pending.deferrals >= kMaxDeferrals; });
  if (GUARD_AGAINST("committer.starvation", is_starving)) {
    AnswerLast(context, left);
  }
  const auto transaction = context.journal.BeginOptimistic();
  const ViewPtr view = context.follower.ViewForWriters();
  if (!transaction || AreBatchesTooSlow(context, *transaction) ||
      !MayGuess(context, transaction->expected(), *view, left.last.get())) {
    context.queue.PutBack(std::move(commands));
    return {AnswerLast(context, left) ? WayResult::Kind::kDone : WayResult::Kind::kCannotGuessNow,
            pin};
  }
  const Batch* earlier = left.last ? &left.last->batch : nullptr;
  Batch batch = NewBatch(context, {.way = CommitWay::kGuessed, .pin = pin, .earlier = earlier});
  JudgeAll(context, commands, *view, transaction->expected(), batch);
  context.queue.PutBack(std::move(commands));
  if (batch.empty() && !batch.holds_answers()) {
    AnswerLast(context, left);
  } else {
    SendGuessed(context, *transaction, std::move(batch), began, left);
  }
  return {WayResult::Kind::kDone, pin};
}

void FinishLeftovers(CommitContext& context, Leftovers& left) {
  AnswerLast(context, left);
  for (const News& own : std::exchange(left.audit, {})) {
    if (context.audit != nullptr) {
      context.audit->Deliver(own);
    }
  }
}

}  // namespace engine::inline libhalo
