// Keeps the row of the program's releases (engine/tables/release_table.h), and retires a release
// once only newer ones have run for StoreOptions::rollback_time.

#pragma once

#include "engine/state/view.h"
#include "engine/store/peers.h"
#include "engine/tables/release_table.h"

namespace engine::inline libhalo {

class StoreCore;

// Works as Peers::Of, with the oldest release of the last view.
std::optional<Peers> PeersOf(StoreCore& core);

// Fails with kUnavailable if the view's row has retired that release. Never blocks.
absl::Status CheckNotRetired(std::uint32_t release, const View& view);
// Open asks this first, so that a retired release does not replay for an hour before it fails.
// Blocks. Fails with kFailedPrecondition, and leaves all other faults to the replay.
absl::Status CheckMayStart(std::uint32_t release, Journal& journal);

// Thread-safe. Its calls block, and fail as a write does.
class ReleaseKeeper {
 public:
  // `core` must outlive the object.
  explicit ReleaseKeeper(StoreCore& core) : core_(core) {}

  // Open calls this once. A store that has no write after `imported_at` is new.
  absl::Status Join(Timestamp imported_at);
  // Call it about once a second.
  absl::Status Look();

 private:
  absl::Status KeepBarrier();
  Releases Next(Releases row, const Peers& peers) const;
  bool HasWaitedEnough(const Releases& row, Timestamp now) const;

  StoreCore& core_;
  // The runtime's history_changes() when the candidate was last reset for one, and when the barrier
  // was raised.
  std::atomic<std::uint64_t> reset_in_ = 0;
  std::atomic<std::uint64_t> raised_in_ = UINT64_MAX;
};

// Makes `release` the oldest one, unless that is newer already, and returns the oldest one before.
// Fails with kFailedPrecondition while an older process runs, and unless that release or a newer
// one has opened the store. Blocks, for some seconds if an older process has stopped just now.
absl::StatusOr<std::uint32_t> RetireReleasesBefore(StoreCore& core, std::uint32_t release);

}  // namespace engine::inline libhalo
