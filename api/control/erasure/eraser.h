// Eraser does what erasures leave to each replica. Thread-safe.
//
// It finishes an erasure that a crash or a lost history has interrupted. After each erasure it
// replaces this replica's snapshots and clears the free space of the store's files. It looks once a
// second, on the store's own thread, and has a thread only while there is work.

#pragma once

#include <atomic>
#include <memory>

#include "api/common/workers.h"
#include "api/control/erasure/job.h"

namespace api {

class Eraser {
 public:
  Eraser(Store& store, engine::Duration lease_ttl);
  // Interrupts the work under way, and waits for it.
  ~Eraser();

  // Returns a check that fails after `deadline`, and once the server stops.
  std::function<absl::Status()> GoOnUntil(engine::Deadline deadline) const;
  // Cleans this replica's files after the erasures that its view shows as finished. Blocks.
  absl::Status CleanFiles(const std::function<absl::Status()>& go_on);

  engine::Duration lease_ttl() const { return lease_ttl_; }
  // Whether an erasure, or the cleaning after one, was still due at the last look.
  bool has_work() const { return has_work_; }
  // The routes run here, so that they too end before the server's other parts do.
  Workers* pool() { return &routes_; }

 private:
  struct Link;

  static void LookAgain(Store& store, const std::shared_ptr<Link>& link);
  void Look();
  absl::Status Resume();
  absl::Status ClearFreeSpace(std::uint64_t mark, const std::function<absl::Status()>& go_on)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(cleaning_);

  Store& store_;
  const engine::Duration lease_ttl_;
  const std::shared_ptr<Link> link_;
  std::atomic<bool> is_stopping_ = false;
  std::atomic<bool> has_work_ = false;
  std::atomic<bool> is_working_ = false;
  engine::Deadline retry_at_ = engine::Deadline::After({});  // `is_working_` guards it.
  std::atomic<std::uint64_t> cleaned_ = 0;                   // It is an ErasureState::mark.
  engine::Mutex cleaning_;
  // These say for which mark the free space is being cleared, and how far that has come.
  std::uint64_t clearing_ ABSL_GUARDED_BY(cleaning_) = 0;
  std::uint64_t cleared_pages_ ABSL_GUARDED_BY(cleaning_) = 0;
  Workers background_{1, 1};
  Workers routes_{2, 16};
};

}  // namespace api
