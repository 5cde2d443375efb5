// ReleaseCache: what each ring's release is, as recently read from the registry.
//
// A lookup that finds its entry missing or too old queues a fetch. One thread runs the fetches, one
// at a time. Lookups wait only during the first moments of a fetch, and not at all after a slow
// failure, so a registry that hangs cannot hold up the server.

#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/control/releases/ring_state.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace api {

struct RingRelease {
  // It is false if the registry is failing and no verified pointer is cached.
  bool is_known = false;
  // The ring's current release comes first, then those of its channels. The list is empty if
  // nothing is published.
  std::vector<std::string> digests = {};
};

// Thread-safe.
class ReleaseCache {
 public:
  static constexpr engine::Duration kFetchLimit = std::chrono::seconds(15);
  // Lookups wait for a fetch until this long after it was queued.
  static constexpr engine::Duration kPatience = std::chrono::seconds(2);

  using Fetch = std::function<releases::RingState(const std::string& org, const std::string& ring,
                                                  const releases::FetchLimit&)>;

  // Only the cache's thread calls `fetch`. `clock` must outlive the cache.
  ReleaseCache(Fetch fetch, engine::Duration ttl,
               const engine::Clock& clock = engine::SystemClock());
  // Aborts the fetch in progress.
  ~ReleaseCache();

  // Never blocks. The result is empty if the caller should call Get on a worker.
  std::optional<RingRelease> Peek(std::string_view org, std::string_view ring);
  // Blocks for kPatience at most.
  RingRelease Get(std::string_view org, std::string_view ring, engine::Deadline deadline);
  // Returns one state for each ring. The call that queued a fetch waits for it up to kFetchLimit.
  std::vector<releases::RingState> List(std::string_view org, const std::vector<std::string>& rings,
                                        engine::Deadline deadline);

 private:
  struct Entry {
    std::optional<releases::RingState> state;
    // The times are on the boot clock.
    engine::Duration fresh_until = {};
    engine::Duration queued_at = {};
    engine::Duration retry_delay = {};
    bool is_pending = false;
    bool failed_slowly = false;
  };
  using Entries = std::map<std::pair<std::string, std::string>, Entry>;

  struct Lookup {
    const Entry* entry;
    engine::Deadline wait_until;
  };

  // Queues a fetch if one is due. The lookup then waits for `own_patience`.
  Lookup Begin(std::string_view org, std::string_view ring, engine::Duration own_patience)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  releases::RingState Await(const Lookup& lookup, engine::Deadline deadline)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Blocks until a fetch is queued. Returns null when the cache stops.
  Entries::value_type* NextQueued();
  void FetchUntilStopped();

  const Fetch fetch_;
  const engine::Duration ttl_;
  const engine::Clock& clock_;
  std::atomic<bool> stopping_ = false;
  engine::Mutex mutex_;
  engine::CondVar changed_;
  // Entries are never removed. Their keys, org and ring, come from the policy.
  Entries entries_ ABSL_GUARDED_BY(mutex_);
  std::deque<Entries::value_type*> queue_ ABSL_GUARDED_BY(mutex_);
  engine::Thread thread_;
};

}  // namespace api
