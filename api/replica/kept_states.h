// KeptStates: the states that a store's lanes have dropped, or that its start found in snapshots,
// because the journal may have lost their history. They wait here for whoever recovers from that
// (api/control/recovery).

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/replica/recent.h"
#include "engine/base/mutex.h"
#include "engine/startup/snapshots.h"

namespace api {

using engine::Projections;

// Without `main` and `audit`, a store keeps nothing and withholds nothing.
struct KeepingOptions {
  // These make the lanes' projections anew, for the files of lost histories.
  std::function<Projections()> main = {};
  std::function<Projections()> audit = {};
  // The main lane withholds these streams once for each of its states, until the taker of that
  // state calls Follower::Release.
  std::vector<engine::StreamId> withheld = {};
  // The values of `--expect-store` and `--accept-store`.
  std::string expected_store = {};
  std::string accepted_store = {};
  // The start treats these states of the main lane like lost snapshots.
  std::vector<engine::ViewPtr> saved = {};
  // It is set if several servers may share the store (api/replica/cache_folder.h). Snapshots that
  // have no directory then get one below it.
  std::optional<std::string> cache_home = {};
};

struct KeptState {
  const char* lane() const { return is_main ? "main" : "audit"; }

  bool is_main = true;
  engine::ViewPtr view;
  bool is_on_disk = false;
  RecentRows rows = {};  // The view's newest rows, if a running main lane has dropped it.
};

// Thread-safe; only WaitUntil blocks.
class KeptStates {
 public:
  // From now on each state of the main lane gets its rows. `recent` must outlive the last Add.
  void SetRecent(const Recent& recent) {
    engine::MutexLock lock(mutex_);
    recent_ = &recent;
  }

  void Add(KeptState state) {
    engine::MutexLock lock(mutex_);
    if (state.is_main && recent_ != nullptr) {
      state.rows = recent_->All();
    }
    states_.push_back(std::move(state));
    is_woken_ = true;
    woken_.SignalAll();
  }

  std::vector<KeptState> Take() {
    engine::MutexLock lock(mutex_);
    return std::exchange(states_, {});
  }

  // The store calls this when a lane has been rebuilt.
  void Wake() {
    engine::MutexLock lock(mutex_);
    is_woken_ = true;
    woken_.SignalAll();
  }

  // Returns at once if Add or Wake was called since it last returned.
  void WaitUntil(engine::Deadline deadline) {
    engine::MutexLock lock(mutex_);
    while (!is_woken_ && woken_.WaitUntil(mutex_, deadline)) {
    }
    is_woken_ = false;
  }

 private:
  engine::Mutex mutex_;
  engine::CondVar woken_;
  std::vector<KeptState> states_ ABSL_GUARDED_BY(mutex_);
  const Recent* recent_ ABSL_GUARDED_BY(mutex_) = nullptr;
  bool is_woken_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace api
