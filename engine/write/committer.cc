#include "engine/write/committer.h"

#include <algorithm>
#include <utility>

#include "engine/write/commit_context.h"
#include "engine/write/guessed_commit.h"
#include "engine/write/locked_commit.h"
#include "engine/write/placed_commit.h"
#include "engine/write/way.h"

namespace engine::inline libhalo {
namespace {

// A transaction looks at more commands than it takes, because some conflict. It does not look at
// all, or a long queue would slow every commit.
std::size_t WindowFor(const BatchLimits& limits) {
  return 2 * std::clamp<std::size_t>(limits.commands, 256, SIZE_MAX / 2);
}

// A streak is either a run of placed and guessed batches, or one locked batch.
//
// After a placed or guessed batch, the choice of the lock mostly means that the queue is empty. So
// it only ends the streak. If a command does wait, the next streak begins at once, with a
// `patience` that covers its deadline.
void CommitStreak(CommitContext& context, Deadline patience) {
  PlacingPolicy* const policy = context.options.describe ? &context.policy : nullptr;
  Leftovers left;
  WayResult last;
  bool is_first_batch = true;
  while (true) {
    const Duration now = context.options.clock->SinceBoot();
    const auto [way, pin] = ChooseWay(last, policy, context.follower.ViewForWriters()->tx, now);
    switch (way) {
      case CommitWay::kPlaced:
        FinishLeftovers(context, left);
        last = CommitPlaced(context, now);
        break;
      case CommitWay::kGuessed:
        last = CommitGuessed(context, pin, left);
        break;
      case CommitWay::kLocked:
        FinishLeftovers(context, left);
        if (is_first_batch) {
          CommitLocked(context, pin, patience);
        } else if (context.options.lingers) {
          context.queue.Linger();
        }
        return;
    }
    if (last.kind == WayResult::Kind::kDone) {
      is_first_batch = false;
    }
  }
}

}  // namespace

Committer::Committer(Journal& journal, Follower& follower, Follower* audit,
                     CommitterOptions options)
    : context_(new CommitContext{journal, follower, audit, options,
                                 CommandQueue(options.max_queue, WindowFor(options.limits))}) {
  follower.Doubt();
  thread_ = Thread("committer", [this] {
    while (const std::optional<Deadline> patience = context_->queue.WaitForCommands()) {
      CommitStreak(*context_, *patience);
    }
  });
}

Committer::~Committer() {
  context_->queue.Stop();
  thread_.Join();
  context_->queue.FailAll(absl::UnavailableError("shutting down"));
}

void Committer::Submit(std::unique_ptr<Command> command) {
  SubmitFor({}, std::move(command));
}

void Committer::SubmitFor(std::string tenant, std::unique_ptr<Command> command) {
  const bool has_key = command->retry_key() != nullptr;
  context_->queue.Add({.command = std::move(command),
                       .tenant = std::move(tenant),
                       .arrived = context_->options.clock->SinceBoot(),
                       .is_key_unchecked = has_key});
}

bool Committer::HasPlaceFor(std::string_view tenant) const {
  return context_->queue.HasPlaceFor(tenant);
}

void Committer::SetAuditDamage(absl::Status damage) {
  MutexLock lock(context_->mutex);
  context_->audit_damage = std::move(damage);
}

Committer::Counters Committer::counters() const {
  MutexLock lock(context_->mutex);
  return context_->counters;
}

LatencyHistogram::Totals Committer::durations() const {
  return context_->durations.Read();
}

}  // namespace engine::inline libhalo
