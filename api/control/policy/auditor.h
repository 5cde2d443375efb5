// PolicyAuditor appends one audit entry for the whole cluster when the served policy changes.
//
// Replicas load a change at different times, and some skip one. So a document keeps the newest
// digests in the order in which they were recorded, and each replica knows how far it has come in
// them. Whoever first serves a digest that does not lie ahead of it there writes the document and
// the entry in one transaction, under a lease that it holds only for that.

#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>

#include "api/policy/policy.h"
#include "api/replica/store.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace api {

// Thread-safe. Its own thread writes, and tries again until the store takes the entry.
class PolicyAuditor {
 public:
  // `store` must outlive it.
  explicit PolicyAuditor(Store& store);
  // Waits for a write under way. The next start records a change that is left over.
  ~PolicyAuditor();

  // Tells it that this replica serves `policy` from now on. Never blocks.
  void Note(const policy::Policy& policy);
  // Blocks until all that was noted is recorded or an attempt has failed.
  void AwaitAttempt();

 private:
  struct Served {
    std::string org;
    std::string digest;
  };
  // Holds this replica's position among the recorded digests, which are numbered from 1.
  struct Progress {
    std::string digest;                          // Empty before the first policy.
    std::int64_t reached = 0;                    // 0 while nothing of this replica is recorded.
    std::set<std::int64_t> recorded_early = {};  // It recorded these while it was behind.
    // When to judge `digest` again: the replica started with an earlier policy, which is a revert
    // if it still serves it then.
    std::optional<engine::Deadline> next_look = {};
    std::optional<engine::Deadline> patience = {};  // While others speak, no revert before this.
  };
  class History;

  void Run();
  std::optional<Served> Next(engine::Duration pause);
  absl::Status FindStart(const std::string& digest, engine::Deadline deadline);
  absl::Status Record(const Served& served);

  Store& store_;
  const std::string holder_;
  Progress progress_;  // Only the thread uses it.

  engine::Mutex mutex_;
  engine::CondVar changed_;
  std::deque<Served> waiting_ ABSL_GUARDED_BY(mutex_);
  Served newest_ ABSL_GUARDED_BY(mutex_);
  bool has_failed_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  engine::Thread thread_;
};

}  // namespace api
