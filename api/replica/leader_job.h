// LeaderJob runs background work on one replica at a time, under a lease.

#pragma once

#include "api/common/samples.h"
#include "api/replica/store.h"
#include "engine/leader/elector.h"
#include "engine/write/fenced.h"

namespace api {

// Thread-safe. Destruction ends the term, waits for the work, and then releases the lease.
class LeaderJob {
 public:
  struct Options {
    std::string lease;
    engine::Duration ttl = engine::kDefaultLeaseTtl;
    // If this is set, the work runs at a lower priority on a thread of this name.
    std::string background_thread = {};
  };
  // Runs once for each term, and must return soon after the term has ended.
  using Lead = std::function<void(engine::Term& term)>;

  // `store` and what `lead` uses must outlive the job.
  LeaderJob(Store& store, const Options& options, Lead lead);

  void AddMetrics(Samples& samples) const;

 private:
  engine::Elector elector_;
};

// Waits for `pause`, and returns whether the leader may still write then.
bool StillLeadsAfter(engine::Duration pause, engine::Term& term,
                     const engine::FencedWriter& writer);

// Returns a view with all that was committed before the call. Fails with kCancelled when the term
// ends: catch-ups need the I/O thread, which stops before background work does.
absl::StatusOr<engine::ViewPtr> CatchUpInTerm(Lane& lane, engine::Term& term);
// Blocks while the lane is partial, as CatchUpInTerm does. Fails with kCancelled if the term ends.
absl::Status AwaitBackfillInTerm(Lane& lane, const engine::Term& term);

void AddLeader(const engine::Elector& elector, Samples& samples);

}  // namespace api
