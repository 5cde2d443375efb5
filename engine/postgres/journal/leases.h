// PostgresLeases: the seam of engine/lease.h in SQL, and how a transaction asks for its fences.

#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/backend/lease.h"
#include "engine/postgres/pool/lives.h"
#include "engine/postgres/pool/pool.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// Thread-safe; its calls block, mostly for one round trip. It has a reserved connection, unless the
// holder is a client's (engine/timed_holder.h).
class PostgresLeases final : public Leases {
 public:
  // `statements`, `pool` and `lives` must outlive it.
  PostgresLeases(const Statements& statements, Pool& pool, Lives& lives)
      : statements_(statements), pool_(pool), lives_(lives) {}

  absl::StatusOr<LeaseAnswer> Acquire(const std::string& name, const std::string& holder,
                                      Duration ttl, Deadline deadline) override;
  absl::StatusOr<LeaseAnswer> Renew(const Fence& term, Duration ttl, Deadline deadline) override;
  absl::Status Release(const Fence& term, Deadline deadline) override;
  // All terms share one transaction, but for those whose rows are locked. A campaign for such a row
  // is lost. A renewal or a release follows in another transaction, and only that can fail by it.
  // REQUIRES: the holders are all Halo's own, or all a client's.
  std::vector<absl::StatusOr<LeaseAnswer>> CallForAll(LeaseCall call, std::span<const Fence> terms,
                                                      Duration ttl, Deadline deadline) override;

 private:
  // One transaction makes this call. It passes over the rows that others have locked.
  struct Together {
    LeaseCall kind;
    Duration ttl;
    std::vector<Fence> terms = {};
    bool waits_for_first;  // It waits for the row of the first term, before it takes any other.
    Duration lock_timeout;
  };
  // A renewal or a release whose row was passed over has none.
  using Answers = std::vector<std::optional<LeaseAnswer>>;

  absl::StatusOr<Answers> CallTogether(const Together& call, Deadline deadline);

  const Statements& statements_;
  Pool& pool_;
  Lives& lives_;
};

// Inside a transaction: `fence_lock` locks the rows of the leases (ascending, so that two cannot
// wait for each other) until it ends; then, as a statement of its own so that its clock is read
// after the wait, `fence_judge`. Whoever judges first judges a moment that is past when the lock
// is granted.
Params FenceLockParams(const std::vector<Fence>& fences);
Params FenceJudgeParams(const std::vector<Fence>& fences);
// What `fence_judge` answered, one status a fence, in their order: ok or FencedError.
std::vector<absl::Status> FencesOf(const std::vector<Fence>& fences, const Result& judged);

}  // namespace engine::postgres::inline libhalo
