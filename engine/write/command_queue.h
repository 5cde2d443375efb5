// CommandQueue holds the commands that wait for a transaction. Urgent ones go first, and then the
// tenants take turns. A thread of its own fails those whose deadline passes meanwhile.

#pragma once

#include <deque>
#include <optional>

#include "engine/base/fair_queue.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "engine/write/batch.h"

namespace engine::inline libhalo {

// Thread-safe. Only the two Wait functions block, and nothing calls the store.
class CommandQueue {
 public:
  using Commands = std::deque<PendingCommand>;

  // `limit` is CommitterOptions::max_queue. One transaction looks at up to `window` commands.
  CommandQueue(std::size_t limit, std::size_t window);
  // Fails the commands that still wait.
  ~CommandQueue();

  // Queues the command, or finishes it with the refusal.
  void Add(PendingCommand pending);
  bool HasPlaceFor(std::string_view tenant) const;

  // Yields the processor for a moment, or until so many commands wait.
  void Linger(std::size_t wanted = 1) const;
  std::size_t waiting() const;
  // Blocks until a command waits, and returns the latest deadline of all, or nothing after Stop.
  std::optional<Deadline> WaitForCommands();
  // Adds what the store must be asked to judge the next commands.
  void AddTermsOfNext(Question& question);
  Commands TakeNext();
  // Works like TakeNext, but takes none if one of them needs the lock, or after Stop.
  Commands TakeNextUnlessLockIsNeeded();
  // Makes these the next ones again.
  void PutBack(Commands commands);

  // Fails the commands whose deadline is not later than `given_up`. `why` may have a reason.
  void GiveUp(Deadline given_up, const absl::Status& why);
  void FailAll(const absl::Status& why);

  void Stop();
  // Blocks until Stop or the deadline, and returns whether Stop was called.
  bool WaitForStop(Deadline deadline);

 private:
  bool HasPlace(std::string_view tenant) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::size_t size() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return urgent_.size() + others_.size();
  }
  FairQueue<PendingCommand>& QueueOf(const Command& command) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Commands Take() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Return(Commands commands) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void FailUpTo(Deadline latest, const absl::Status& why);
  void WatchDeadlines();

  const std::size_t limit_;
  const std::size_t window_;
  mutable Mutex mutex_;
  CondVar arrived_;
  CondVar watch_;
  FairQueue<PendingCommand> urgent_ ABSL_GUARDED_BY(mutex_);
  FairQueue<PendingCommand> others_ ABSL_GUARDED_BY(mutex_);
  Deadline watched_ ABSL_GUARDED_BY(mutex_) = Deadline::Infinite();  // The watcher wakes then.
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  Thread watcher_;
};

}  // namespace engine::inline libhalo
