// An operator's commands work on a program's store through this header, without the program's code.
// They fold only the tables that the library keeps for itself, and never the program's events.
//
// One thread. All calls but CatalogueForOperator block, and fail as the store's reads or writes do.

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/backend/engine.h"
#include "engine/checkpoint.h"
#include "engine/store/releases.h"

namespace engine::inline libhalo {

// Returns the streams to open a program's store with. Fails with kFailedPrecondition if it lacks
// one of the library's, because only a program may add those.
absl::StatusOr<Catalogue> CatalogueForOperator(Catalogue stored);

// A job's place in one of the streams that it follows.
struct JobPlace {
  StreamSpec stream;
  Checkpoint after;
  Position end;
};

struct StoredJob {
  std::string name() const { return lease.substr(0, lease.rfind('/')); }

  std::string lease;
  std::vector<JobPlace> places = {};          // Only a subscriber or an outbox has any.
  std::vector<std::string> pause_names = {};  // As engine/store/jobs/job_pause.h has them.
  std::uint64_t parked = 0;
  bool is_paused = false;
  bool is_led = false;
  std::string leader = {};  // HOST:PID, if a heartbeat tells it.
  absl::Status last_error = {};
};

struct RecordedIndex {
  std::string table;
  std::string name;
  bool is_in_force = false;
};

struct ReleaseReport {
  Releases row;
  std::vector<RunningProcess> running;
};

// These write nothing, and work on an engine that only reads.
//
// Returns the jobs that have ever had a leader, a checkpoint or a pause, sorted by lease. It leaves
// out those that were removed, and those whose checkpoints another job has taken over.
absl::StatusOr<std::vector<StoredJob>> ListJobs(Engine& engine);
// `name` is a job's lease, or the part before its last slash if only one job has that. Fails with
// kNotFound, or with kInvalidArgument if several have it.
absl::StatusOr<StoredJob> FindJob(Engine& engine, const std::string& name);
// Returns the first page of the job's parked events, in their order.
absl::StatusOr<std::vector<Record>> ListParked(Engine& engine, const StoredJob& job);
// Returns the checkpoint after the job's last events up to `time`. Fails with kInvalidArgument for
// a time in the future.
absl::StatusOr<MergedCheckpoint> FindPlaceAt(Engine& engine, const StoredJob& job, Timestamp time);
absl::StatusOr<std::vector<RecordedIndex>> ListUniqueIndexes(Engine& engine);
// A data directory does not tell what runs.
absl::StatusOr<ReleaseReport> ListReleases(Engine& engine);

// It makes the operator's writes, and does none of the other work of an open Store: it runs no
// maintenance, repeats no erasure, and vouches for nothing. Only a retirement raises a barrier.
class OperatorStore {
 public:
  // REQUIRES: `engine` was opened with CatalogueForOperator.
  static absl::StatusOr<OperatorStore> Open(std::shared_ptr<Engine> engine);

  // Returns false, and writes nothing, if the job is in that state already.
  absl::StatusOr<bool> SetPaused(const StoredJob& job, bool is_paused);
  // Works as Store::SkipEvent in one of the job's places, and returns the event.
  absl::StatusOr<Record> SkipEvent(const StoredJob& job, const JobPlace& place, Position event);
  // Works as Store::RetryParked.
  absl::StatusOr<std::uint64_t> RetryParked(const StoredJob& job);
  // Works as Store::ResetJob, and returns the checkpoint that it has replaced. REQUIRES: the job
  // has places.
  absl::StatusOr<MergedCheckpoint> ResetJob(const StoredJob& job, const MergedCheckpoint& after);
  // Works as Store::DropUniqueIndex, and returns whether the index was in force.
  absl::StatusOr<bool> DropUniqueIndex(const std::string& table, const std::string& name);
  // Works as that of engine/store/releases.h.
  absl::StatusOr<std::uint32_t> RetireReleasesBefore(std::uint32_t release);

 private:
  explicit OperatorStore(std::shared_ptr<StoreCore> core) : core_(std::move(core)) {}

  std::shared_ptr<StoreCore> core_;
};

}  // namespace engine::inline libhalo
