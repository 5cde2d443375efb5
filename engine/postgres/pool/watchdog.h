// Watchdog looks after the writing transactions of all replicas, which it finds on the server by
// their marks (connection.h).
//
// Postgres runs no timeout while it waits for the next message of a request, or for room to send a
// reply. A client that vanishes just then would keep its locks. The watchdog ends a session whose
// transaction has waited for its client for kStallLimit, or whose append procedure has worked for
// nearly twice that. It may do so for sessions of its own role.
//
// It also tells the pool when an abandoned commit has ended, and while the standby is away. Every
// two seconds it asks whether vacuum is blocked, and whether the database has become a subscriber.
//
// It sleeps until it is woken, and then looks again and again until nothing is left to watch.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "engine/postgres/client/vacuum_watch.h"
#include "engine/postgres/pool/pool.h"

namespace engine::postgres::inline libhalo {

// The same as the server's timeout for an idle transaction.
inline constexpr Duration kStallLimit = std::chrono::seconds(5);

// Thread-safe. Wake never blocks.
class Watchdog {
 public:
  // `pool` must outlive it.
  explicit Watchdog(Pool& pool);

  void Wake();
  // Waits for the query under way. Call it before the destructor.
  void Stop();

 private:
  void WatchUntilStopped();
  absl::Status Look();
  void Survey(Connection& connection, Deadline deadline);
  absl::Status EndSession(Connection& connection, const std::string& transaction,
                          Deadline deadline);

  Pool& pool_;
  // Since when each transaction has been seen stalled. Only the thread uses the members from here
  // to the mutex.
  std::map<std::string, Duration> stalled_;
  bool is_standby_away_ = false;
  bool has_warned_ = false;
  Deadline next_survey_ = Deadline::After(Duration::zero());
  VacuumWatch vacuum_;
  Mutex mutex_;
  CondVar changed_;
  bool is_woken_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  Thread thread_;
};

}  // namespace engine::postgres::inline libhalo
