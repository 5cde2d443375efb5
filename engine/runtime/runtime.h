// Runtime: the threads and the state of one replica of a store.
//
// Two lanes, each a follower with its coalescer: the main one over all streams but the audit,
// which requests wait for, and one over the audit alone, which nobody's request pays for. Plus
// the committer, the heartbeat, and a background look at the store every second, which verifies
// new audit entries and notices a changed history when nobody asks for anything. A commit of
// another replica wakes the main lane at once (engine/backend/wake_up.h).

#pragma once

#include "engine/base/commit_times.h"
#include "engine/compaction/compaction.h"
#include "engine/compaction/sweeper.h"
#include "engine/heartbeat/heartbeat.h"
#include "engine/heartbeat/roster.h"
#include "engine/read/lane.h"
#include "engine/runtime/state_comparer.h"
#include "engine/startup/snapshots.h"
#include "engine/write/committer.h"
#include "engine/write/lineage_writer.h"

namespace engine::inline libhalo {

class CheckpointMonitor;  // engine/runtime/checkpoint_monitor.h

// docs/internals/checkpoints.md explains these.
struct CheckpointOptions {
  bool enabled = true;
  // A stream gets a checkpoint after this many new rows, or a tenth of its live ones if more.
  std::uint64_t rows = 1000;
  // An audit with over five times this many entries is ready after this many of the newest.
  std::uint64_t audit_rows = 2048;
  Duration interval = std::chrono::seconds(5);
  std::string lease = "checkpoint";
};

struct RuntimeOptions {
  FlightLoop loop = {};
  Duration flight_timeout = std::chrono::seconds(5);
  // Between two looks at the store in the background.
  Duration look_interval = std::chrono::seconds(1);
  std::size_t max_queue = 4096;  // Readers, and writers, that wait at once.
  // Its name is made up when it is empty.
  HeartbeatOptions heartbeat = {};
  SnapshotOptions snapshots = {};
  // TrustedClock compares the store's clock with this one.
  const Clock* local_clock = &SystemClock();
  CheckpointOptions checkpoints = {};
  // Optional. Start calls it during the replay; it must not block.
  std::function<void(const std::string& progress)> on_start_progress = {};
};

struct RuntimeSetup {
  RuntimeOptions options;
  Projections main;
  Projections audit;
  CommitterOptions committer;  // Only its fields about the audit count.
  LineageOptions lineage;      // Its stream is one of `main`.
  StreamId stamped_stream = StreamId::kInvalid;
  // The streams of `main` whose state follows from the newest row of each key.
  std::vector<StreamId> checkpointed;
  // The tables of `main` whose states are compared with those of other processes.
  std::vector<ComparedTable> compared;
  // Optional. The snapshots, if there are any, have been loaded.
  std::function<void(Follower& main, Follower& audit, Snapshots* snapshots)> before_replay;
  // No thread runs yet. An error fails the start.
  std::function<absl::Status(Follower& main, Follower& audit)> after_replay;
  std::function<void()> on_rebuilt;  // Optional; must not block.
  std::function<bool()> has_watchers;
  // Whatever needs the commits of others quickly then has to call Runtime::WantWakeUps.
  bool listens_on_demand = false;
};

// Thread-safe.
class Runtime {
 public:
  // Brings both lanes up to date, from their snapshots if they have some, else from checkpoints
  // (progress goes to the log), and starts the threads. Blocks until then. A damaged stream is no
  // failure: it is stopped, see engine/state/follower.h.
  //
  // Fails as Journal::Scan and CheckNotMoved do. `engine` must outlive the result.
  static absl::StatusOr<std::unique_ptr<Runtime>> Start(Engine& engine, RuntimeSetup setup);
  ~Runtime();

  // Starts to compact, to write checkpoints and to remove expired rows. Call it once, when the
  // store has been accepted.
  Compaction& StartMaintenance(const CompactionOptions& options);

  // Ends the terms of the maintenance, and begins no others. Never blocks.
  void StopMaintenance();
  // Destroys what StartMaintenance returned, and waits for its run. No other call may be under way.
  void EndCompaction() { compaction_.reset(); }

  // With the result, heartbeats name a candidate's terms, and it leads only in this process's own
  // store. The candidate must not outlive the runtime.
  Candidate::Options CandidateOptions(Candidate::Options options);
  Elector Elect(Elector::Options options, Elector::Lead lead) {
    return {engine_.leases(), CandidateOptions(std::move(options)), std::move(lead)};
  }

  Engine& engine() { return engine_; }
  Journal& journal() { return engine_.journal(); }
  Lane& main() { return main_; }
  Lane& audit() { return audit_; }
  Committer& committer() { return committer_; }
  Proof& proof() { return proof_; }
  Heartbeat& heartbeat() { return heartbeat_; }
  TrustedClock& clock() { return clock_; }
  Snapshots* snapshots() { return snapshots_.get(); }  // Null if there are none.
  // Whether the snapshots' directory cannot be used, or the last one could not be saved.
  bool is_snapshot_failing() const {
    return snapshots_ == nullptr ? wants_snapshots_ : snapshots_->is_failing();
  }
  // Null if no table is compared.
  const StateComparer* state_comparer() const { return state_comparer_.get(); }
  // Null before StartMaintenance, and if checkpoints are off.
  const CheckpointMonitor* checkpoints() const { return checkpoint_monitor_.get(); }
  Roster& roster() { return roster_; }
  const CommitTimes& commit_times() const { return commit_times_; }
  const CommitTimes& catch_up_times() const { return catch_up_times_; }
  // How often this replica has found a stream with another history.
  std::uint64_t history_changes();
  // Returns the id in the main lane's last view. It is empty before the store's first write.
  std::string store_id() const {
    return Lineage::In(*main_.Last(), lineage_stream_).newest().store_id;
  }

  // Works as WakeUpSubscription::Want.
  void WantWakeUps() {
    if (wake_ups_ != nullptr) {
      wake_ups_->Want();
    }
  }

  // Runs `task` after the next look at the store in the background, on its thread: for what waits
  // for the store to come to know something. It must not block. Dropped when the store ends.
  void AfterNextLook(std::function<void()> task);

  // The first stream that is stopped because its history is damaged: kDataLoss with its name and
  // the first position that is not believed; or that is being rebuilt: kUnavailable with its name.
  // Otherwise the health of a stream that is withheld. Ok when there is none.
  absl::Status StreamHealth() const;

 private:
  // Start makes these before any thread starts.
  struct Parts {
    std::unique_ptr<Follower> main;
    std::unique_ptr<Follower> audit;
    std::unique_ptr<Snapshots> snapshots;
  };

  Runtime(Engine& engine, Parts parts, const RuntimeSetup& setup);

  CoalescerOptions CoalescerOptionsOf(const RuntimeSetup& setup);
  CommitterOptions CommitterOptionsOf(const RuntimeSetup& setup);
  HeartbeatOptions HeartbeatOptionsOf(const RuntimeSetup& setup);
  WakeUpTarget WakeUpTargetOf(const RuntimeSetup& setup);
  bool IsOwnStore() const { return main_.Last()->refusal.ok(); }
  void LookAtStore();

  Engine& engine_;
  TrustedClock clock_;
  Roster roster_;
  CommitTimes commit_times_;
  CommitTimes catch_up_times_;
  const Duration look_interval_;
  const CheckpointOptions checkpoint_options_;
  const std::vector<StreamId> checkpointed_;
  const bool wants_snapshots_;
  const StreamId lineage_stream_;
  Mutex later_mutex_;
  std::vector<std::function<void()>> later_ ABSL_GUARDED_BY(later_mutex_);
  Proof proof_;
  Lane audit_;
  Lane main_;  // Its check of the store may call the other lane.
  LineageWriter lineage_;
  Committer committer_;
  Heartbeat heartbeat_;
  Ticker background_;
  const std::unique_ptr<WakeUpSubscription> wake_ups_;
  std::unique_ptr<Snapshots> snapshots_;  // It reads from the lanes at its end.
  std::unique_ptr<StateComparer> state_comparer_;
  std::unique_ptr<Sweeper> sweeper_;
  std::unique_ptr<Compaction> compaction_;
  std::unique_ptr<CheckpointMonitor> checkpoint_monitor_;
};

}  // namespace engine::inline libhalo
