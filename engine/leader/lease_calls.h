// LeaseCalls lets the leases of a process share their round trips. Whatever has queued during one
// call to the store goes together in the next, so a thousand jobs need only a few transactions.

#pragma once

#include <functional>
#include <map>
#include <vector>

#include "engine/backend/lease.h"
#include "engine/base/mutex.h"
#include "engine/base/workers.h"

namespace engine::inline libhalo {

// Thread-safe. Only Finish and the destructor block.
class LeaseCalls {
 public:
  using Done = std::function<void(const absl::StatusOr<LeaseAnswer>&)>;

  // All its leases have this time to live. `leases` must outlive it.
  LeaseCalls(Leases& leases, Duration ttl) : leases_(leases), ttl_(ttl) {}

  // Calls `done` on this object's thread, within a third of the time to live. It must not block.
  // REQUIRES: no other campaign for that lease is under way here.
  void Ask(LeaseCall call, Fence term, Done done);
  // Returns a time shortly before `when` at which other calls are due too.
  Deadline Align(Deadline when) const;
  // Returns when all calls have ended.
  void Finish() { thread_.Finish(); }

 private:
  struct Queued {
    // It begins with the first call's wait, so that a silent store holds none up for longer.
    Deadline deadline;
    std::vector<Fence> terms = {};
    std::vector<Done> ends = {};
  };

  void CallStore(LeaseCall call);

  Leases& leases_;
  const Duration ttl_;
  Mutex mutex_;
  std::map<LeaseCall, Queued> queued_ ABSL_GUARDED_BY(mutex_);
  Workers thread_{"store-leases", 1};
};

}  // namespace engine::inline libhalo
