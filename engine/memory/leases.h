// RowLeases: the seam of engine/lease.h over Rows, and what judges fences in process.
//
// Whoever reads or changes a lease's row holds its lock meanwhile. A transaction locks the rows of
// its fences from before it judges them until it has committed, so that a takeover waits for it.

#pragma once

#include <list>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "engine/backend/lease.h"
#include "engine/base/mutex.h"
#include "engine/memory/rows.h"

namespace engine::memory::inline libhalo {

class RowLeases final : public Leases {
 public:
  struct Unlocker {
    void operator()(RowLeases* leases) const { leases->Unlock(names); }
    std::set<std::string> names;
  };
  // Rows that are locked; unlocked on destruction.
  using Locked = std::unique_ptr<RowLeases, Unlocker>;

  // The epoch in its tokens: a store in one process has one life.
  static constexpr std::uint64_t kEpoch = 1;

  // Leases expire by the clock of `rows`. Answers have the times of `store_clock`, if that is
  // another one. Both must outlive the object.
  explicit RowLeases(Rows& rows, const Clock* store_clock = nullptr)
      : rows_(rows), store_clock_(store_clock) {}

  absl::StatusOr<LeaseAnswer> Acquire(const std::string& name, const std::string& holder,
                                      Duration ttl, Deadline deadline) override;
  absl::StatusOr<LeaseAnswer> Renew(const Fence& term, Duration ttl, Deadline deadline) override;
  absl::Status Release(const Fence& term, Deadline deadline) override;

  // Locks the rows of these leases together, those that nobody ever had too. Waits for its turn:
  // first come, first served for each row. Fails with kDeadlineExceeded.
  absl::StatusOr<Locked> Lock(std::set<std::string> names, Deadline deadline);
  // The same for the leases of fences.
  absl::StatusOr<Locked> LockFor(const std::vector<Fence>& fences, Deadline deadline);

  // Whether the fence holds now: ok or FencedError. REQUIRES: its row is locked by the caller.
  absl::Status Judge(const Fence& fence) const;

 private:
  bool MayLock(const std::list<const std::set<std::string>*>::const_iterator& waiter) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Unlock(const std::set<std::string>& names);

  Rows& rows_;
  const Clock* const store_clock_;
  Mutex mutex_;
  CondVar unlocked_;
  std::set<std::string> locked_ ABSL_GUARDED_BY(mutex_);
  // What others wait for, in the order in which they came.
  std::list<const std::set<std::string>*> waiting_ ABSL_GUARDED_BY(mutex_);
};

// The terms of one transaction: their rows are locked from before they are judged until it ends.
//
// One thread. Judge may block, at most until its deadline.
class LockedTerms {
 public:
  // One status a fence, in their order. Called at most once.
  absl::StatusOr<std::vector<absl::Status>> Judge(RowLeases& leases,
                                                  const std::vector<Fence>& fences,
                                                  Deadline deadline);
  // Unlocks them; so does destruction.
  void Leave() { locked_.reset(); }

 private:
  RowLeases::Locked locked_;
};

}  // namespace engine::memory::inline libhalo
