#include "engine/write/judging.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/write/rounds.h"

namespace engine::inline libhalo {
namespace {

bool IsTooLate(const CommitContext& context, const PendingCommand& pending, Duration now) {
  const Duration left = pending.command->deadline().Remaining();
  const Duration needed = context.estimate.Needed(now - pending.arrived, now);
  return GUARD_AGAINST("committer.too-late", left > Duration::zero() && left < needed);
}

}  // namespace

absl::Status AuditHealth(const CommitContext& context, const LockedState& state) {
  if (context.audit == nullptr) {
    return absl::OkStatus();
  }
  const ViewPtr view = context.audit->view();
  const StreamView& audit = *view->Find(context.options.audit_stream);
  absl::Status health = audit.health;
  if (health.ok() && context.options.check_audit_tail != nullptr) {
    health = context.options.check_audit_tail(
        audit, *std::ranges::find(state.tails, audit.stream, &StreamTail::stream));
  }
  MutexLock lock(context.mutex);
  health.Update(context.audit_damage);
  return absl::IsDataLoss(health) ? WithReason(Reason::kAuditUnavailable, health) : health;
}

Batch NewBatch(const CommitContext& context, BatchPlan plan) {
  const CommitterOptions& options = context.options;
  // Only the placed batches of other processes need to know what a pinned one changes.
  const Describe* describe = plan.pin == Pin::kAlone ? nullptr : &options.describe;
  Batch batch(context.journal.catalogue(), std::move(plan), options.audit_stream, options.limits,
              options.debts, describe);
  batch.SetLineage(options.lineage);
  return batch;
}

void JudgeAll(CommitContext& context, CommandQueue::Commands& commands, const View& view,
              const LockedState& state, Batch& batch) {
  const Deadline end = GUARD("committer.batch-time", !context.options.batch_time)
                           ? Deadline::Infinite()
                           : Deadline::After(context.options.batch_time.value_or(Duration()),
                                             *context.options.clock);
  const Duration began = context.options.clock->SinceBoot();
  CommandQueue::Commands later;
  Committer::Counters seen;
  for (bool is_open = true; is_open && !commands.empty();) {
    PendingCommand pending = std::move(commands.front());
    commands.pop_front();
    const bool alone = pending.stage == PendingCommand::Stage::kAlone;
    if (IsTooLate(context, pending, began)) {
      ++seen.too_late;
      pending.command->Finish(
          {.why = absl::DeadlineExceededError("the write has too little time left to commit")});
    } else if (alone && !batch.empty()) {
      later.push_back(std::move(pending));
    } else {
      const bool is_deferred = batch.Judge(pending, view, state) == Batch::Verdict::kDeferred;
      ++(is_deferred ? seen.deferred : seen.commands);
      if (is_deferred) {
        ++pending.deferrals;
        later.push_back(std::move(pending));
      }
      is_open = batch.empty() || (!alone && !batch.IsFull());
      const bool has_become_pinned = batch.is_to_be_placed() && batch.pin() != Pin::kNone;
      is_open = is_open && !end.HasPassed() && !has_become_pinned;
    }
  }
  const std::size_t shared =
      batch.is_to_be_placed() ? 0 : JudgeLaterRounds(later, view, state, end, batch);
  for (; !later.empty(); later.pop_back()) {
    commands.push_front(std::move(later.back()));
  }
  context.last_judging = context.options.clock->SinceBoot() - began;
  MutexLock lock(context.mutex);
  context.counters.commands += seen.commands + shared;
  context.counters.deferred += seen.deferred - shared;
  context.counters.too_late += seen.too_late;
  context.counters.timed_batches += !commands.empty() && end.HasPassed() ? 1 : 0;
  context.counters.repeated += batch.repeated();
  context.counters.key_reused += batch.key_reused();
  context.counters.audit_errors += batch.audit_errors();
}

}  // namespace engine::inline libhalo
