#include "engine/write/command_queue.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/reason.h"

namespace engine::inline libhalo {

CommandQueue::CommandQueue(std::size_t limit, std::size_t window)
    : limit_(limit), window_(window), watcher_("commit-deadline", [this] { WatchDeadlines(); }) {}

CommandQueue::~CommandQueue() {
  Stop();
  watcher_.Join();
  FailAll(absl::UnavailableError("shutting down"));
}

void CommandQueue::Stop() {
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  arrived_.SignalAll();
  watch_.SignalAll();
}

bool CommandQueue::WaitForStop(Deadline deadline) {
  const MutexLock lock(mutex_);
  while (!is_stopped_ && arrived_.WaitUntil(mutex_, deadline)) {
  }
  return is_stopped_;
}

bool CommandQueue::HasPlace(std::string_view tenant) const {
  return GUARD("committer.queue",
               size() < limit_ ||
                   engine::HasPlace(limit_, size(), urgent_.size() + others_.CountOf(tenant)));
}

bool CommandQueue::HasPlaceFor(std::string_view tenant) const {
  const MutexLock lock(mutex_);
  return HasPlace(tenant);
}

FairQueue<PendingCommand>& CommandQueue::QueueOf(const Command& command) {
  return GUARD_AGAINST("committer.urgent-first", command.is_urgent()) ? urgent_ : others_;
}

void CommandQueue::Add(PendingCommand pending) {
  Command& command = *pending.command;
  absl::Status refusal;
  bool is_sooner = false;
  {
    const MutexLock lock(mutex_);
    if (is_stopped_) {
      refusal = absl::UnavailableError("shutting down");
    } else if (GUARD_AGAINST("committer.urgent-room", command.is_urgent())
                   ? size() / 2 >= limit_
                   : !HasPlace(pending.tenant)) {
      refusal = absl::ResourceExhaustedError("too many writers wait for the journal");
    } else {
      is_sooner = command.deadline() < watched_;
      QueueOf(command).PushBack(std::move(pending));
    }
  }
  if (!refusal.ok()) {
    return command.Finish({.kind = CommandOutcome::Kind::kFailed, .why = refusal});
  }
  arrived_.Signal();
  if (is_sooner) {
    watch_.Signal();
  }
}

std::size_t CommandQueue::waiting() const {
  const MutexLock lock(mutex_);
  return size();
}

void CommandQueue::Linger(std::size_t wanted) const {
  constexpr int kLooks = 150;
  for (int look = 0; look < kLooks; ++look) {
    if (waiting() >= wanted) {
      return;
    }
    std::this_thread::yield();
  }
}

std::optional<Deadline> CommandQueue::WaitForCommands() {
  const MutexLock lock(mutex_);
  while (size() == 0 && !is_stopped_) {
    arrived_.Wait(mutex_);
  }
  std::optional<Deadline> latest;
  const auto note = [&latest](const PendingCommand& pending) {
    latest = std::max(latest.value_or(pending.command->deadline()), pending.command->deadline());
  };
  urgent_.ForEach(note);
  others_.ForEach(note);
  return is_stopped_ ? std::nullopt : latest;
}

CommandQueue::Commands CommandQueue::Take() {
  Commands commands;
  while (commands.size() < window_) {
    std::optional<PendingCommand> next = urgent_.empty() ? others_.Pop() : urgent_.Pop();
    if (!next) {
      break;
    }
    commands.push_back(*std::move(next));
  }
  return commands;
}

void CommandQueue::Return(Commands commands) {
  for (; !commands.empty(); commands.pop_back()) {
    FairQueue<PendingCommand>& queue = QueueOf(*commands.back().command);
    queue.PushFront(std::move(commands.back()));
  }
}

void CommandQueue::AddTermsOfNext(Question& question) {
  const MutexLock lock(mutex_);
  Commands next = Take();
  for (PendingCommand& pending : next) {
    AddTerms(*pending.command, question);
    pending.is_key_unchecked = false;
  }
  Return(std::move(next));
}

CommandQueue::Commands CommandQueue::TakeNext() {
  const MutexLock lock(mutex_);
  return Take();
}

CommandQueue::Commands CommandQueue::TakeNextUnlessLockIsNeeded() {
  const auto needs_lock = [](const PendingCommand& pending) {
    return pending.stage >= PendingCommand::Stage::kLocked;
  };
  const MutexLock lock(mutex_);
  Commands next = Take();
  if (is_stopped_ || std::ranges::any_of(next, needs_lock)) {
    Return(std::move(next));
    return {};
  }
  for (PendingCommand& pending : next) {
    pending.is_key_unchecked = false;  // The commit looks it up.
  }
  return next;
}

void CommandQueue::PutBack(Commands commands) {
  if (commands.empty()) {
    return;
  }
  const MutexLock lock(mutex_);
  for (const PendingCommand& pending : commands) {
    if (pending.command->deadline() < watched_) {
      watch_.Signal();
      break;
    }
  }
  Return(std::move(commands));
}

void CommandQueue::FailUpTo(Deadline latest, const absl::Status& why) {
  const auto is_failed = [latest](const PendingCommand& pending) {
    return !(latest < pending.command->deadline());
  };
  std::vector<PendingCommand> failed;
  {
    const MutexLock lock(mutex_);
    failed = urgent_.TakeIf(is_failed);
    std::ranges::move(others_.TakeIf(is_failed), std::back_inserter(failed));
  }
  for (PendingCommand& pending : failed) {
    pending.command->Finish({.kind = CommandOutcome::Kind::kFailed, .why = why});
  }
}

void CommandQueue::GiveUp(Deadline given_up, const absl::Status& why) {
  FailUpTo(given_up,
           WithReasonOf(why, absl::DeadlineExceededError("the journal's lock was not free")));
}

void CommandQueue::FailAll(const absl::Status& why) {
  FailUpTo(Deadline::Infinite(), why);
}

void CommandQueue::WatchDeadlines() {
  while (true) {
    Deadline passed = Deadline::Infinite();
    {
      const MutexLock lock(mutex_);
      while (!is_stopped_ && !passed.HasPassed()) {
        Deadline earliest = Deadline::Infinite();
        const auto note = [&](const PendingCommand& pending) {
          const Deadline deadline = pending.command->deadline();
          earliest = earliest.EarlierOf(deadline);
          // All that have passed go together, or each would cost a walk through the queue.
          if (deadline.HasPassed() && (passed.IsInfinite() || passed < deadline)) {
            passed = deadline;
          }
        };
        urgent_.ForEach(note);
        others_.ForEach(note);
        watched_ = earliest;
        if (passed.IsInfinite()) {
          watch_.WaitUntil(mutex_, watched_);
        }
      }
      if (is_stopped_) {
        return;
      }
    }
    GiveUp(passed, absl::OkStatus());
  }
}

}  // namespace engine::inline libhalo
