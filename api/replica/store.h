// Store: everything that stands between the routes and one engine.
//
// It starts an engine::Runtime, and adds what only the server has: cursors, the newest records for
// watches, states of the past and of lost histories, and audit debts.

#pragma once

#include "api/replica/cache_folder.h"
#include "api/replica/cursor.h"
#include "api/replica/hold_state.h"
#include "api/replica/kept_states.h"
#include "api/replica/past.h"
#include "api/replica/recent.h"
#include "engine/runtime/runtime.h"

namespace api {

using engine::Lane;
using engine::Ticker;

class StoreIdentity;

struct StoreOptions : engine::RuntimeOptions {
  // What is folded anew for a look back; empty: nobody can look back.
  Past::MakeProjections past = {};
  // Of the newest records and what is made of them, kept for those who watch.
  std::size_t recent_bytes = std::size_t{16} << 20;
  KeepingOptions keeping = {};
  std::string detached_id = {};  // As LineageOptions::detached_id.
};

class Store {
 public:
  // Fails as engine::Runtime::Start and CursorSeal::Open do. `engine` must outlive the store.
  static absl::StatusOr<std::unique_ptr<Store>> Open(engine::Engine& engine, Projections main,
                                                     Projections audit,
                                                     const StoreOptions& options);

  engine::Runtime& runtime() const { return *runtime_; }
  engine::Engine& engine() { return runtime_->engine(); }
  engine::Journal& journal() { return runtime_->journal(); }
  Lane& main() { return runtime_->main(); }
  Lane& audit() { return runtime_->audit(); }
  engine::Committer& committer() { return runtime_->committer(); }
  engine::Heartbeat& heartbeat() const { return runtime_->heartbeat(); }
  // Whatever removes data by age takes its time from here.
  engine::TrustedClock& clock() { return runtime_->clock(); }
  // Makes and reads the cursors that clients hold.
  CursorSeal& cursors() { return *cursors_; }

  // The newest records of the main lane.
  Recent& recent() { return recent_; }

  StoreIdentity& identity() { return *identity_; }
  KeptStates& kept() { return kept_; }
  HoldState& hold() { return hold_; }
  // Null if there are none.
  engine::Snapshots* snapshots() { return runtime_->snapshots(); }

  // States of the past; null where the options have no projections for it.
  Past* past() { return past_.get(); }

  // Works as Snapshots::ReplaceBefore, if there are snapshots.
  absl::Status ReplaceSnapshotsBefore(engine::Tx tx) {
    return snapshots() == nullptr ? absl::OkStatus() : snapshots()->ReplaceBefore(tx);
  }

 private:
  Store(engine::Engine& engine, const StoreOptions& options);

  absl::Status TakeCache(engine::Engine& engine, const std::string& home, std::string& directory);
  void StartKeeping(const KeepingOptions& options, const engine::Catalogue& catalogue,
                    engine::Follower& main, engine::Follower& audit, engine::Snapshots* snapshots);

  CacheFolder cache_;  // It stays locked until the last snapshot is saved.
  HoldState hold_;
  std::unique_ptr<CursorSeal> cursors_;
  const std::unique_ptr<Past> past_;
  KeptStates kept_;  // The followers add to it.
  Recent recent_;    // The main lane's follower feeds it.
  const std::shared_ptr<StoreIdentity> identity_;
  // Callbacks use this pointer while the runtime below stops.
  engine::Runtime* runtime_ = nullptr;
  std::unique_ptr<engine::Runtime> running_;
};

}  // namespace api
