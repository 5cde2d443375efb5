// WorkQueue knows all resources of a kind, and decides which one a worker looks at next. It hands a
// resource to one worker at a time. Thread-safe; only Take blocks.
//
// Tenants take turns, and a tenant's fresh work goes before its retries. Resyncs and the retries
// after a timeout are background work, which runs when nothing else is due and leaves one of
// several workers free.
//
// Resources with the same name may stand for the same real thing. Their commands never run at once,
// and an active one runs after the others were torn down.

#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "engine/base/mutex.h"

namespace api::cli::adapter {

// This is what a resource's conditions say about the adapter at the current generation.
enum class Reported { kNothing, kFailure, kTimeout, kSuccess };

struct Observation {
  std::string id;
  std::int64_t generation = 0;
  Reported reported = Reported::kNothing;
  bool is_deleting = false;
  // These two never change. The name includes the tenant and the owners' names.
  std::string tenant = {};
  std::string name = id;
  bool is_paused = false;
};

// A job returns to the queue with what the worker has learnt, and the next one starts from that.
struct Job {
  std::string id;
  // The real thing may be at this generation. A stored success counts only for that one, because a
  // restore of the store brings back old reports.
  std::int64_t generation = 0;
  std::optional<engine::Deadline> resync = {};  // It is empty until a worker has found a success.
  std::string lost_write = {};                  // The log has said that the job waits for this one.
  bool is_paused = false;                       // The log has said so.
  // A report on one of these resources makes the job due before its time.
  std::set<std::string> related_ids = {};
  std::size_t hash_of_other_reports = 0;
  // This many runs in a row have answered new data of others with new data of their own. The next
  // answer waits until `next_echo`.
  std::int64_t echoes = 0;
  engine::Deadline next_echo = engine::Deadline::After({});

  // Take sets the rest.
  bool is_early = false;      // The backoff has not ended yet.
  std::string namesake = {};  // No command may run, because the resource with this id goes first.
};

// A held job is looked at again and again. An early one is unchanged if it found no reason to run.
enum class JobEnd { kSkipped, kSucceeded, kFailed, kTimedOut, kHeld, kUnchanged };

class WorkQueue {
 public:
  WorkQueue(std::size_t workers, engine::Duration backoff)
      : max_background_(std::max<std::size_t>(1, workers - 1)), backoff_(backoff) {}

  // REQUIRES: a resource's deletion is observed before the namesake that follows it.
  void Observe(const Observation& seen);
  // Takes the id of a resource that an adapter has reported on.
  void ObserveReport(const std::string& id, bool is_own_adapter);
  // A worker calls this before it reads the reports on `related_id`, so that it misses no later
  // one.
  void Relate(const std::string& id, const std::string& related_id);
  void Remove(const std::string& id);
  std::set<std::string> Ids() const;
  // Returns whether the resource was last seen active at a newer generation.
  bool IsActiveAfter(const std::string& id, std::int64_t generation) const;

  // Makes every resource due, for a new term. REQUIRES: all jobs are finished.
  void Open();
  void Close();
  bool IsOpen() const;
  // Hands out no job ever again. The term goes on while the running ones end.
  void Stop();
  bool IsStopped() const;

  // Returns nothing once the queue is closed or stopped, or if no job is due by the deadline.
  std::optional<Job> Take(engine::Deadline deadline = engine::Deadline::Infinite());
  // REQUIRES: `job.resync` is set if the job was skipped or has succeeded.
  void Finish(const Job& job, JobEnd end);

 private:
  enum Lane { kFresh, kRetry, kBackground, kLanes };

  struct Entry {
    Observation seen;
    Job job;
    std::int64_t failures = 0;
    std::int64_t holds = 0;
    Lane retry_lane = kRetry;
    engine::Duration retry_at = {};  // This and `due` are times of the boot clock.
    engine::Duration due = {};
    bool is_torn_down = false;
    // No stored success counts, because the generation fell or a namesake was torn down.
    bool must_run = false;
    // These say what has happened since the last job was taken.
    bool has_changed = false;
    bool has_new_report = false;
  };
  struct Running {
    Lane lane;
    std::string name;
    bool may_run_command;
  };
  using Waiting = std::set<std::pair<engine::Duration, std::string>>;
  struct Tenant {
    std::uint64_t turn;  // The tenant with the lowest has waited longest for a worker.
    std::array<Waiting, kLanes> lanes = {};
  };
  struct Choice {
    Tenant* tenant = nullptr;  // It is null if no job is due.
    Lane lane = kFresh;
    engine::Deadline next_due = engine::Deadline::Infinite();
  };

  void Conclude(Entry& entry, const Job& job, JobEnd end) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Choice Choose(engine::Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the id of a namesake that goes first, or an empty text.
  std::string NamesakeBefore(const Entry& entry) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void WakeNamesakes(const std::string& name, bool was_torn_down)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SetJob(Entry& entry, Job job) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Restart(Entry& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Schedule(Entry& entry, Lane lane, engine::Duration wait = {})
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Unschedule(const Entry& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::size_t max_background_;
  const engine::Duration backoff_;
  mutable engine::Mutex mutex_;
  engine::CondVar changed_;
  bool is_open_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<std::string, Entry> entries_ ABSL_GUARDED_BY(mutex_);
  // These two map a name to its ids, and an id to those of the jobs that are related to it.
  std::map<std::string, std::set<std::string>> named_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, std::set<std::string>> dependents_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, Tenant> tenants_ ABSL_GUARDED_BY(mutex_);  // Each has a waiting job.
  std::uint64_t turns_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<std::string, Running> running_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api::cli::adapter
