// Store: everything that stands between the routes and one engine.
//
// Two lanes, each a follower with its coalescer: the main one over all streams but the audit,
// which requests wait for, and one over the audit alone, which nobody's request pays for. Plus
// the committer, the heartbeat, and a background look at the store every second, which verifies
// new audit entries and notices a changed history when nobody asks for anything. A commit of
// another replica wakes the main lane at once (engine/wake_up.h).

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "api/dispatch/cursor.h"
#include "api/dispatch/kept_states.h"
#include "api/dispatch/past.h"
#include "api/dispatch/recent.h"
#include "api/dispatch/snapshots.h"
#include "api/dispatch/ticker.h"
#include "engine/coalescer.h"
#include "engine/committer.h"
#include "engine/engine.h"
#include "engine/follower.h"
#include "engine/heartbeat.h"
#include "engine/proof.h"
#include "engine/rebuilder.h"
#include "schemas/feature_level.h"

namespace api {

class TrustedClock;

// Thread-safe; never blocks.
class Lane {
 public:
  // `refolded` may be empty. It is called when streams have been read anew, and must not block.
  Lane(engine::Journal& journal, std::unique_ptr<engine::Follower> follower,
       engine::CoalescerOptions options, std::function<void()> refolded = {});

  // Asks for a catch-up that no request waits for. However often it is called, it takes one place
  // in the queue of readers. A failed catch-up is not repeated.
  void Wake();

  // The last view; nobody is asked.
  engine::ViewPtr Last() const { return follower_->view(); }

  engine::Follower& follower() { return *follower_; }
  engine::Coalescer& coalescer() { return coalescer_; }

 private:
  std::unique_ptr<engine::Follower> follower_;
  // Calls of Wake that no catch-up has answered yet. A refused reader can outlive the lane.
  const std::shared_ptr<std::atomic<int>> wakes_ = std::make_shared<std::atomic<int>>(0);
  engine::Coalescer coalescer_;
  engine::Rebuilder rebuilder_;  // Uses both.
};

struct StoreOptions {
  engine::FlightLoop loop = {};
  engine::Duration flight_timeout = std::chrono::seconds(5);
  // Between two looks at the store in the background.
  engine::Duration look_interval = std::chrono::seconds(1);
  std::size_t max_queue = 4096;  // Readers, and writers, that wait at once.
  // Its name is made up when it is empty.
  engine::HeartbeatOptions heartbeat = {.feature_level = schemas::kFeatureLevel};
  SnapshotOptions snapshots;
  // What is folded anew for a look back; empty: nobody can look back.
  Past::MakeProjections past = {};
  // Of the newest records and what is made of them, kept for those who watch.
  std::size_t recent_bytes = std::size_t{16} << 20;
  KeepingOptions keeping = {};
  // TrustedClock compares the store's clock with this one.
  const engine::Clock* local_clock = &engine::SystemClock();
};

class Store {
 public:
  // Brings both lanes up to date, from their snapshots if they have some, else from the first row
  // (progress goes to the log), and starts the threads. Blocks until then. A damaged stream is no
  // failure: it is stopped, see engine/follower.h.
  //
  // Fails as Journal::Scan and CursorSeal::Open do. `engine` must outlive the store.
  static absl::StatusOr<std::unique_ptr<Store>> Open(engine::Engine& engine, Projections main,
                                                     Projections audit,
                                                     const StoreOptions& options);

  engine::Engine& engine() { return engine_; }
  engine::Journal& journal() { return engine_.journal(); }
  Lane& main() { return main_; }
  Lane& audit() { return audit_; }
  engine::Committer& committer() { return committer_; }
  engine::Heartbeat& heartbeat() { return heartbeat_; }
  const engine::Heartbeat& heartbeat() const { return heartbeat_; }
  // Whatever removes data by age takes its time from here.
  TrustedClock& clock() { return *clock_; }
  // Makes and reads the cursors that clients hold.
  CursorSeal& cursors() { return *cursors_; }

  // The newest records of the main lane.
  Recent& recent() { return recent_; }

  KeptStates& kept() { return *kept_; }
  // Null if there are none.
  Snapshots* snapshots() { return snapshots_.get(); }

  // States of the past; null where the options have no projections for it.
  Past* past() { return past_.get(); }

  // Runs `task` after the next look at the store in the background, on its thread: for what waits
  // for the store to come to know something. It must not block. Dropped when the store ends.
  void AfterNextLook(std::function<void()> task);

  // Works as Snapshots::ReplaceBefore, if there are snapshots.
  absl::Status ReplaceSnapshotsBefore(engine::Tx tx) {
    return snapshots_ == nullptr ? absl::OkStatus() : snapshots_->ReplaceBefore(tx);
  }

  // The newest record types that every replica which is alive can read; see
  // schemas/feature_level.h.
  std::uint32_t feature_level() const { return heartbeat_.feature_level(); }

  // The first stream that is stopped because its history is damaged: kDataLoss with its name and
  // the first position that is not believed; or that is being rebuilt: kUnavailable with its name.
  // Otherwise the health of a stream that is withheld. Ok when there is none.
  absl::Status StreamHealth() const;

 private:
  // Open makes these before any thread starts.
  struct Parts {
    std::unique_ptr<engine::Follower> main;
    std::unique_ptr<engine::Follower> audit;
    std::unique_ptr<Snapshots> snapshots;
    std::unique_ptr<CursorSeal> cursors = {};
    std::shared_ptr<KeptStates> kept = std::make_shared<KeptStates>();
  };

  static void StartKeeping(Parts& parts, const KeepingOptions& options,
                           const engine::Catalogue& catalogue);
  Store(engine::Engine& engine, Parts parts, const StoreOptions& options);

  void LookAtStore();

  engine::Engine& engine_;
  const std::shared_ptr<TrustedClock> clock_;
  const std::unique_ptr<CursorSeal> cursors_;
  const std::unique_ptr<Past> past_;
  const std::shared_ptr<KeptStates> kept_;  // The followers add to it.
  Recent recent_;                           // The main lane's follower feeds it.
  const engine::Duration look_interval_;
  engine::Mutex later_mutex_;
  std::vector<std::function<void()>> later_ ABSL_GUARDED_BY(later_mutex_);
  engine::Proof proof_;
  Lane main_;
  Lane audit_;
  engine::Committer committer_;
  engine::Heartbeat heartbeat_;
  Ticker background_;
  const std::unique_ptr<engine::WakeUpSubscription> wake_ups_;
  std::unique_ptr<Snapshots> snapshots_;  // Null: none. Last: it reads from the lanes at its end.
};

}  // namespace api
