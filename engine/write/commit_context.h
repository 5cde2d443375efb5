// CommitContext has what the three ways of a commit (engine/write/way.h) share, and what lasts from
// one batch to the next.

#pragma once

#include <absl/status/status.h>

#include "engine/base/mutex.h"
#include "engine/write/command_queue.h"
#include "engine/write/commit_estimate.h"
#include "engine/write/committer.h"
#include "engine/write/placing.h"

namespace engine::inline libhalo {

// A Committer owns it. Other threads than the committer's use only the options, the queue, the
// durations, and what the mutex guards.
struct CommitContext {
  Journal& journal;
  Follower& follower;
  Follower* const audit;  // It is null if the store has no audit.
  const CommitterOptions options;
  CommandQueue queue;
  CommitEstimate estimate = {};
  PlacingPolicy policy = {};
  Duration last_judging = {};  // It has taken this long to judge the last batch.
  // A guess has missed although nobody else had written, and no batch has been quick since.
  bool has_guess_expired = false;
  LatencyHistogram durations = {};

  mutable Mutex mutex = {};
  absl::Status audit_damage ABSL_GUARDED_BY(mutex) = absl::OkStatus();
  Committer::Counters counters ABSL_GUARDED_BY(mutex) = {};
};

}  // namespace engine::inline libhalo
