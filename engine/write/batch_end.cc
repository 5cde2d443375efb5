#include "engine/write/batch_end.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/base/commit_times.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/write/commit_resolution.h"
#include "engine/write/judging.h"
#include "engine/write/lineage_writer.h"
#include "engine/write/writers_view.h"

namespace engine::inline libhalo {
namespace {

// An expired call loses its place in the queue for the lock, while a locked batch keeps it. So a
// queue that stays longer than any call's lifetime would starve the placed writes.
constexpr Duration kLongestLateness = std::chrono::seconds(3);

// Whether another try of the same commands may well succeed.
bool IsTheStoresFault(const absl::Status& why) {
  return absl::IsUnavailable(why) || absl::IsDeadlineExceeded(why) || absl::IsAborted(why);
}

}  // namespace

void EndHeldAnswers(CommitContext& context, Batch& batch, const CommitOutcome& outcome) {
  if (outcome.kind == CommitOutcome::Kind::kCommitted) {
    // A later round's answer may show the batch's rows, so AnswerBatch gives it after their fold.
    return GUARD("rounds.answer-after-fold", !batch.has_later_rounds()) ? batch.ReleaseAnswers()
                                                                        : void();
  }
  const absl::Status why = WithReasonOf(
      outcome.why, absl::UnavailableError("no standby confirmed what the answer rests on"));
  CommandQueue::Commands again;
  for (PendingCommand& pending : batch.TakeBackHeld()) {
    if (pending.stage == PendingCommand::Stage::kAlone) {
      pending.command->Finish({.kind = CommandOutcome::Kind::kFailed, .why = why});
    } else {
      pending.AdvanceAfterFailure();
      again.push_back(std::move(pending));
    }
  }
  context.queue.PutBack(std::move(again));
}

void EndCommitted(CommitContext& context, Batch& batch, const LockedState& state) {
  NoteOwnRows(context, batch);
  const News own = OwnNews(batch.rows(), state);
  context.follower.Deliver(own);
  if (context.audit != nullptr) {
    context.audit->Deliver(own);
  }
  AnswerBatch(context, batch);
}

void EndMissed(CommitContext& context, Batch& batch, const Question& assumed,
               const std::optional<LockedState>& found) {
  std::vector<PendingCommand> taken = batch.TakeBackAll();
  const bool is_caught_up = found && context.follower.Deliver(found->news) && found->news.complete;
  CommandQueue::Commands again;
  CommandQueue::Commands retries;
  for (PendingCommand& pending : taken) {
    const RetryKey* key = pending.command->retry_key();
    const bool is_retry = is_caught_up && !found->may_lack_standby && key != nullptr &&
                          std::ranges::count(found->answers, key->key, &KeptAnswer::key) > 0;
    // The second miss takes the lock, so that no other replica can starve the command.
    const bool may_skip_lock =
        is_caught_up && GUARD("committer.misses", pending.stage == PendingCommand::Stage::kNew);
    pending.Advance(may_skip_lock ? PendingCommand::Stage::kMissed
                                  : PendingCommand::Stage::kLocked);
    if (batch.is_to_be_placed() && is_caught_up && !may_skip_lock && !is_retry) {
      context.policy.NoteConflicts(context.options.clock->SinceBoot());
    }
    (is_retry ? retries : again).push_back(std::move(pending));
  }
  {
    MutexLock lock(context.mutex);
    context.counters.missed += again.empty() ? 0 : 1;
    context.counters.commands -= taken.size();  // They are judged again.
  }
  context.queue.PutBack(std::move(again));
  if (!retries.empty()) {
    // The store has read `found` under the lock, so this batch answers at once. It has no rows.
    Batch answered = NewBatch(context, {.way = CommitWay::kLocked, .fences = assumed.fences});
    JudgeAll(context, retries, *context.follower.ViewForWriters(), *found, answered);
    context.queue.PutBack(std::move(retries));
  }
}

void EndLate(CommitContext& context, Batch& batch, const std::optional<LockedState>& found) {
  if (found) {
    context.follower.Deliver(found->news);
  }
  const Duration now = context.options.clock->SinceBoot();
  context.policy.NoteOtherWriters(now);
  CommandQueue::Commands again;
  for (PendingCommand& pending : batch.TakeBackAll()) {
    const Duration waited = now - pending.arrived;
    if (pending.command->deadline().Remaining() < context.estimate.Needed(waited, now)) {
      pending.command->Finish(
          {.why = WithReason(Reason::kLockBusy,
                             absl::DeadlineExceededError("the journal's lock was not free"))});
      continue;
    }
    if (waited > kLongestLateness) {
      pending.Advance(PendingCommand::Stage::kLocked);
    }
    again.push_back(std::move(pending));
  }
  {
    MutexLock lock(context.mutex);
    ++context.counters.missed;
    context.counters.commands -= again.size();  // They are judged again.
  }
  context.queue.PutBack(std::move(again));
}

void EndFailed(CommitContext& context, Batch& batch, const absl::Status& why) {
  const bool is_key_kept =
      GUARD_AGAINST("committer.late-retry", absl::IsAborted(why) && batch.has_unchecked_keys());
  {
    MutexLock lock(context.mutex);
    ++(is_key_kept ? context.counters.missed : context.counters.failed);
    context.counters.commands -= is_key_kept ? batch.size() : 0;
  }
  // The command with the earliest deadline leaves, so the others cannot fail by it again.
  const bool is_timeout =
      GUARD_AGAINST("committer.others-timeout", batch.size() > 1) && IsTheStoresFault(why) &&
      batch.EarliestDeadline().Remaining() <
          context.estimate.Needed(Duration::max(), context.options.clock->SinceBoot());
  if (is_key_kept || is_timeout) {
    CommandQueue::Commands again;
    for (PendingCommand& pending : batch.TakeBack()) {
      pending.Advance(is_key_kept ? PendingCommand::Stage::kAllKeysRead
                                  : PendingCommand::Stage::kLocked);
      again.push_back(std::move(pending));
    }
    return context.queue.PutBack(std::move(again));
  }
  // A command whose own audit entry was refused is judged once more: it may outlive the audit.
  const bool is_entry_refused = batch.size() == 1 && ReasonOf(why) == Reason::kAuditUnavailable &&
                                batch.rows().back().stream == context.options.audit_stream;
  if (batch.size() == 1 && !is_entry_refused) {
    batch.Finish(CommandOutcome::Kind::kFailed, why);
    return;
  }
  CommandQueue::Commands again;
  for (PendingCommand& pending : batch.TakeBack()) {
    pending.AdvanceAfterFailure();
    pending.audit_refusal = is_entry_refused ? why : absl::OkStatus();
    if (is_entry_refused || !IsTheStoresFault(why)) {
      pending.Advance(PendingCommand::Stage::kAlone);
    }
    again.push_back(std::move(pending));
  }
  context.queue.PutBack(std::move(again));
}

void EndUnknown(CommitContext& context, Batch& batch, const LockedState& state,
                std::optional<Timestamp> expires) {
  const auto has_committed = [&](Deadline deadline) {
    return HasCommitted(context.journal, {batch.rows(), batch.answers()}, expires, deadline);
  };
  if (const std::optional<bool> present = AskUntilResolved(context, batch, has_committed)) {
    *present ? EndCommitted(context, batch, state)
             : EndFailed(context, batch, absl::UnavailableError("the commit failed"));
  }
}

void NoteAcknowledged(CommitContext& context, const Origin& origin, Duration began, Duration sent) {
  const Duration ended = context.options.clock->SinceBoot();
  context.estimate.Note(ended - sent, ended);
  context.durations.Add(ended - began);
  if (context.options.times != nullptr) {
    context.options.times->Add(ended - began, ended);
  }
  if (context.options.proof != nullptr) {
    context.options.proof->Acknowledged(origin, sent);
  }
}

void NoteOwnRows(CommitContext& context, const Batch& batch) {
  context.policy.NoteCommit(batch.rows().front().tx, batch.rows().back().tx,
                            context.options.clock->SinceBoot());
  if (context.options.lineage != nullptr) {
    context.options.lineage->NoteCommit(batch.rows());
  }
}

void AnswerBatch(CommitContext& context, Batch& batch) {
  {
    MutexLock lock(context.mutex);
    ++context.counters.batches;
    context.counters.records += batch.rows().size();
    context.counters.writes[static_cast<std::size_t>(batch.pin())] += batch.size();
  }
  batch.Finish(CommandOutcome::Kind::kCommitted, absl::OkStatus());
  batch.ReleaseAnswers();
}

}  // namespace engine::inline libhalo
