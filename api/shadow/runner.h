// Runner takes jobs from their reservation to their pair. It also adopts or charges the jobs that
// other workers left, and prunes the store. Thread-safe.

#pragma once

#include <atomic>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "api/shadow/config.h"
#include "api/shadow/policy_source.h"
#include "engine/base/thread.h"
#include "engine/compaction/trusted_clock.h"

namespace api::shadow {

struct JobCounts {
  std::atomic<std::uint64_t> mirrored = 0;
  std::atomic<std::uint64_t> dropped = 0;
  std::atomic<std::uint64_t> errors = 0;
  std::atomic<std::uint64_t> adopted = 0;
  std::atomic<std::uint64_t> lost = 0;
};

class Runner {
 public:
  enum class Intake { kQueued, kOverBudget, kQueueFull };

  // Prunes once, which blocks, and starts the threads. The arguments must outlive the runner.
  Runner(const Config& config, ShadowStore& store, PolicySource& policy, JobCounts& counts);
  // Cuts the running calls short, stores their pairs, and hands the queued jobs over.
  ~Runner();

  // A queued job is durable. Blocks. Fails if the store does.
  absl::StatusOr<Intake> Submit(const std::string& id, Plan plan, engine::Deadline deadline);
  // Starts no further job, and waits for the running ones until the deadline.
  void Drain(engine::Deadline deadline);

  bool is_removal_paused() const { return clock_.is_paused(); }

 private:
  struct Task {
    std::string id;
    Plan plan;
  };

  bool HasRoom() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Takes a place for a job. Returns false if there is none.
  bool Hold(const std::string& id);
  void Release(const std::string& id);
  void Enqueue(Task task);
  // Returns false as soon as the runner is draining.
  bool Pause(engine::Duration time);

  std::optional<Task> NextTask();
  void Run(const Task& task);
  void Settle(const ShadowPair& pair);

  void TendUntilDrained();
  absl::Status Tend();
  // These two return whether they found a job.
  absl::StatusOr<bool> AdoptOne();
  absl::StatusOr<bool> ChargeLost(const std::string& id, const std::string& reason);
  void PruneIfDue();

  const Config& config_;
  ShadowStore& store_;
  PolicySource& policy_;
  JobCounts& counts_;
  engine::TrustedClock clock_;
  engine::Deadline next_prune_ = engine::Deadline::After({});
  std::atomic<bool> cancels_calls_ = false;
  engine::Mutex mutex_;
  engine::CondVar changed_;
  bool is_draining_ ABSL_GUARDED_BY(mutex_) = false;
  // The jobs that are being reserved, queued or running.
  std::set<std::string> held_ ABSL_GUARDED_BY(mutex_);
  std::deque<Task> queue_ ABSL_GUARDED_BY(mutex_);
  std::vector<engine::Thread> threads_;
};

}  // namespace api::shadow
