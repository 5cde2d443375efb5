// Engine is what a backend hands out: the seams of one store. Start reading here, then
// engine/journal.h; engine/README.md is the guided tour.
//
// Backends: engine::memory::Open, engine::file::Open, engine::postgres::Open. Only main files,
// tests and benches name one of them; everything else takes an Engine or one seam of it.

#pragma once

#include <memory>
#include <string>

#include "engine/backend/journal.h"
#include "engine/backend/key_value.h"
#include "engine/backend/lease.h"
#include "engine/backend/presence.h"
#include "engine/backend/wake_up.h"

namespace engine::inline libhalo {

class Budgets;  // engine/budgets.h

// Thread-safe. Owns its connections, files and threads; destroy it after everything that uses its
// seams.
class Engine {
 public:
  virtual ~Engine() = default;

  virtual Journal& journal() = 0;
  virtual KeyValue& key_value() = 0;
  virtual Leases& leases() = 0;
  virtual Presence& presence() = 0;

  // Whether the store can be written to right now, asked on a way of its own (a busy pool is
  // ready, a lost store is not). Blocks at most until `deadline`. Fails with kUnavailable and the
  // reason.
  virtual absl::Status CheckReady(Deadline deadline) = 0;

  // Wakes `target` when another process may have committed, until the result is destroyed. Returns
  // null where the store has only one writing process. Never blocks. Use one subscription at a
  // time.
  virtual std::unique_ptr<WakeUpSubscription> SubscribeToWakeUps(const WakeUpTarget& /*target*/) {
    return nullptr;
  }

  // Returns null if the backend keeps no budget counters.
  virtual Budgets* budgets() { return nullptr; }

  // Overwrites a part of what deleted rows have left in the store's files. Call it with 0, and then
  // with each result until that is 0. Writes wait during a call. Fails with kUnavailable while
  // another program reads or writes the files; repeat the call later. Fails with
  // kFailedPrecondition if it cannot clear these files. Postgres removes only the hashes of keys
  // that placed writes have stored.
  virtual absl::StatusOr<std::uint64_t> ClearFreeSpace(std::uint64_t /*done*/,
                                                       Deadline /*deadline*/) {
    return 0;
  }

  // Returns how many streams the backend itself found with another history when it was opened.
  virtual std::uint64_t history_changes_at_open() const { return 0; }

  // Makes the store refuse all earlier releases, also those that are running, and keeps it so after
  // a restore or a failover (docs/reference/tables.md#the-version-barrier). Returns false, and
  // writes nothing, if the barrier is raised already or nothing is stored. Blocks, and fails as a
  // write does.
  virtual absl::StatusOr<bool> RaiseBarrier(Deadline /*deadline*/) { return false; }
  // Does the same to the releases that do not know which of a program's releases are retired. A
  // restore may lower this barrier again.
  virtual absl::Status RaiseRetirementBarrier(Deadline /*deadline*/) { return absl::OkStatus(); }

  // From now on, once another machine fails to answer within half a second, all calls fail at once.
  // A commit under way then has an unknown outcome. Never blocks. A local backend does nothing.
  virtual void BeginShutdown() {}

  // One word for logs and metrics: `memory`, `file`, `postgres`.
  virtual std::string backend() const = 0;
};

}  // namespace engine::inline libhalo
