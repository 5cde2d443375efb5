// Erasures finishes each removal from a table of PersonKeys: it purges the key, notes the removal
// in the snapshots' directory, and repeats it after a restore.

#pragma once

#include <map>

#include "engine/base/workers.h"
#include "engine/store.h"
#include "engine/store/known_keys.h"
#include "engine/store/queued_call.h"

namespace engine::inline libhalo {

class StoreCore;

// Thread-safe, except that only one thread at a time may call Look. It purges on a thread of its
// own.
class Erasures {
 public:
  // `core` must have its declarations, and must outlive the object.
  explicit Erasures(StoreCore& core);

  KnownKeys& known_keys() { return known_keys_; }

  // Works as Store::EraseAsync, but `done` may run on any thread of the store and must not block.
  void Erase(const PersonKeys& keys, std::vector<std::string> persons, Duration timeout,
             Store::Callback<absl::Status> done);

  // Deals with the removals and the restores since the last call. Call it about once a second.
  // Blocks. Whatever fails is tried again by the next call.
  void Look();
  // Ends the purges, and saves the last removals. REQUIRES: the store has stopped, and so has Look.
  void Finish();

 private:
  struct Request;
  struct Waiter {
    Duration timeout;
    std::shared_ptr<Request> request;
    std::shared_ptr<QueuedCall> queued;
  };
  // These count a table's rows that are no key any more. They change with each removal.
  struct Progress {
    std::uint64_t saved = 0;
    std::uint64_t purged = 0;
    std::optional<Deadline> purge_at = {};
    bool is_purging = false;
  };

  void RemoveSome(const std::shared_ptr<Request>& request);
  void AwaitPurge(const std::shared_ptr<Request>& request);
  void PurgeForWaiters(const Stream& table);
  absl::Status PurgeIfNobodyHas(const Stream& table);
  void PlanPurges(const View& view);
  absl::Status RepeatLostErasures();
  absl::Status Repeat(const View& view, const Stream& table);
  void SaveIfRemoved();

  StoreCore& core_;
  KnownKeys known_keys_;
  // The erasures hold in this incarnation, after this many changes of history.
  std::optional<std::pair<std::optional<Origin>, std::uint64_t>> repeated_in_;
  Mutex saving_;
  bool is_saving_failing_ ABSL_GUARDED_BY(saving_) = false;
  Mutex mutex_;
  std::map<StreamId, std::vector<Waiter>> waiters_ ABSL_GUARDED_BY(mutex_);
  std::map<StreamId, Progress> progress_ ABSL_GUARDED_BY(mutex_);
  Workers purger_{"store-purge", 1};
};

}  // namespace engine::inline libhalo
