// VacuumWatch measures for how long a snapshot, a transaction or a replication slot has kept vacuum
// from removing dead rows. Postgres hides the times of other roles' sessions, but not their
// transaction ids, so the watch remembers when it first saw each id in use.

#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <utility>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"

namespace engine::postgres::inline libhalo {

class Connection;

// One thread. Look blocks at most until the deadline.
class VacuumWatch {
 public:
  // Returns a lower bound, which is zero at the first look. `now` is on the boot clock. Fails with
  // kUnimplemented if the role may not read the server's views.
  absl::StatusOr<Duration> Look(Connection& connection, Duration now, Deadline deadline);

 private:
  // Each look adds the next transaction id and its own time.
  std::deque<std::pair<std::int64_t, Duration>> looks_;
};

// The alert HaloVacuumBlocked reads these. Thread-safe.
struct VacuumStats {
  std::atomic<Duration> blocked_for{};
  // The server has worked this long on leases, key-value rows and budgets, commits left out.
  std::atomic<std::int64_t> row_work_micros{0};
};
VacuumStats& VacuumStatsOfProcess();

}  // namespace engine::postgres::inline libhalo
