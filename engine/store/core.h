// StoreCore is what a store shares with its subscriptions and jobs.

#pragma once

#include "engine/base/await.h"
#include "engine/base/workers.h"
#include "engine/leader/lease_calls.h"
#include "engine/read/page_cache.h"
#include "engine/read/recent_rows.h"
#include "engine/runtime/runtime.h"
#include "engine/store.h"
#include "engine/store/build_files.h"
#include "engine/store/callbacks.h"
#include "engine/store/erasures.h"
#include "engine/store/jobs/job_list.h"
#include "engine/store/lost_writes.h"
#include "engine/store/read_threads.h"
#include "engine/store/releases.h"
#include "engine/store/repairer.h"
#include "engine/store/restore_watch.h"
#include "engine/store/timers.h"
#include "engine/store/turns.h"
#include "engine/store/unique_index_writes.h"
#include "engine/tables/declarations.h"

namespace engine::inline libhalo {

// Thread-safe.
class StoreCore {
 public:
  StoreCore(std::shared_ptr<Engine> backend, Declarations declared, StoreOptions options);
  // Ends the calls in flight. A callback may call it.
  ~StoreCore();

  // Returns the projections of the streams, and the hooks that wake subscribers.
  RuntimeSetup MakeSetup();
  absl::Status Start(RuntimeSetup setup);
  // Starts only what reads and writes need. No job can run then, and there is no restore_watch().
  absl::Status StartRuntime(RuntimeSetup setup);
  // Works as Store::Stop.
  void Stop();

  Runtime& runtime() { return *runtime_; }
  const Declarations& declared() const { return declared_; }
  const std::vector<Stream>& streams() const { return declared_.streams(); }
  const StoreOptions& options() const { return options_; }
  const BuildFiles& build_files() const { return build_files_; }
  Timers& timers() { return timers_; }
  CallWatch& watch() { return watch_; }
  Callbacks& callbacks() { return callbacks_; }
  ReadThreads& read_threads() { return read_threads_; }
  // These threads read pages from the database for the subscribers.
  Workers& readers() { return readers_; }
  // It acquires, renews and releases the leases of the jobs.
  LeaseCalls& lease_calls() { return lease_calls_; }
  // These threads make the Async calls that block, such as HistoryAsync.
  Workers& background() { return background_; }
  // A replay of the past keeps a connection to its end, so only a few run at once.
  Turns& replays() { return replays_; }
  PageCache& pages() { return *pages_; }
  // Subscribers look here before they ask for a page.
  RecentRows& recent_rows() { return recent_rows_; }
  Erasures& erasures() { return erasures_; }
  LostHistories& lost_histories() { return lost_histories_; }
  RestoreWatch& restore_watch() { return *restore_watch_; }
  ReleaseKeeper& releases() { return releases_; }
  UniqueIndexKeeper& unique_indexes() { return unique_indexes_; }
  Repairer& repairer() { return *repairer_; }
  JobList& jobs() { return jobs_; }
  Deadline NewDeadline(std::optional<Duration> timeout = {}) const {
    const std::optional<Deadline> of_outer = timeout ? std::nullopt : InnerCalls::CurrentDeadline();
    return of_outer ? *of_outer : Deadline::After(timeout.value_or(options_.timeout));
  }
  // Watches a blocking call that is built on other calls, and gives them one timeout together.
  template <class Function>
  auto RunAsOneCall(CallName name, Function call) {
    return watch_.Run(name, [&] {
      const InnerCalls inner(NewDeadline());
      return call();
    });
  }

  Tx tx_at_start() const { return tx_at_start_; }
  // Returns the time by the store's clock, without asking the database.
  Timestamp Now();

  Lane& LaneOf(const Stream& stream);
  // Works as AttachMetadata, for records that `view` has. It does nothing without that log.
  absl::Status AddMetadata(const View& view, std::span<Record> records, Deadline deadline);

  // Runs `then` once a stream's end or health differs from `seen`, `deadline` has passed, or the
  // store or `stop` has stopped. It must not block. REQUIRES: the streams are of one lane.
  void AfterChange(const std::vector<Stream>& streams, const View& seen, Deadline deadline,
                   Timers::Task then, const std::stop_token& stop = {});

 private:
  void BeginShutdownOfBackend();

  const std::shared_ptr<Engine> backend_;
  const Declarations declared_;
  const StoreOptions options_;
  const BuildFiles build_files_{options_.snapshot_dir, declared_};
  CallWatch watch_{options_.on_call};
  Callbacks callbacks_;
  Timers timers_;
  ReadThreads read_threads_;
  JobList jobs_;
  Workers readers_;
  LeaseCalls lease_calls_;
  Workers background_;
  Erasures erasures_{*this};
  ReleaseKeeper releases_{*this};
  UniqueIndexKeeper unique_indexes_{*this};
  LostHistories lost_histories_;
  Turns replays_;
  RecentRows recent_rows_;
  std::unique_ptr<Runtime> runtime_;
  Tx tx_at_start_ = Tx::kBeforeFirst;
  std::unique_ptr<PageCache> pages_;
  std::unique_ptr<RestoreWatch> restore_watch_;
  std::unique_ptr<Repairer> repairer_;
};

// Fails as the first stream that is stopped or being rebuilt.
absl::Status CheckHealthy(const View& view);

// Fails with kInvalidArgument unless the duration is missing, or 1 ms to 1 day.
absl::Status CheckTimeout(std::optional<Duration> timeout, std::string_view name = "timeout");

}  // namespace engine::inline libhalo
