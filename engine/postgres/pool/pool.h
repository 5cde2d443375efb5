// Pool: a bounded number of connections, with places kept for what must never queue.
//
// A lane is a number of places. A commit does not wait behind flights, a flight not behind scans,
// and neither a heartbeat or the renewal of a lease nor the readiness ping behind anything. When
// the database is away, one connect at a time is tried (reconnect.h). Wake-up notifications and the
// watchdog borrow the connection of the readiness ping.
//
// Other clients may take every free connection of the database. So the connection of a reserved
// place stays open and is not lent, and an old one is closed only once its successor is open.
//
// A connection is replaced in the same way when the URL names another role, or when it was denied a
// right. A session outlives its role, and keeps none of that role's rights.
//
// A commit that waits for a synchronous standby does not notice that its client has left. A
// connection that is closed during a commit therefore keeps its place, as an abandoned commit,
// until the watchdog (watchdog.h) sees that the transaction has ended.

#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"
#include "engine/base/mutex.h"
#include "engine/postgres/client/connection.h"
#include "engine/postgres/client/reconnect.h"

namespace engine::postgres::inline libhalo {

class Watchdog;

// kWrite, for writes outside the journal, has no places of its own. It gets up to three quarters of
// the shared ones.
enum class Lane { kReady, kCommit, kFlight, kShared, kLease, kWrite };

// Thread-safe. Acquire blocks until there is a place and, when none is idle, a connection.
class Pool {
 public:
  using Connector = std::function<absl::StatusOr<std::unique_ptr<Connection>>(Lane, Deadline)>;

  // Gives its place back on destruction, and the connection if it is still good.
  class Lease {
   public:
    Lease(Pool* pool, Lane lane, Lane place, std::unique_ptr<Connection> connection);
    Lease(Lease&& other) noexcept
        : pool_(std::exchange(other.pool_, nullptr)),
          lane_(other.lane_),
          place_(other.place_),
          connection_(std::move(other.connection_)) {}
    Lease& operator=(Lease&&) = delete;
    ~Lease();

    Connection* operator->() const { return connection_.get(); }
    Connection& operator*() const { return *connection_; }

   private:
    friend class Pool;

    Pool* pool_;
    Lane lane_;
    Lane place_;
    std::unique_ptr<Connection> connection_;
  };

  // Acquire calls `refresh_urls` first, so that it finds the connections with an old login.
  // REQUIRES: options.max_conns >= 5 and options.stats.
  Pool(
      const Options& options, Connector connector, std::function<void()> refresh_urls = [] {},
      std::shared_ptr<const Shutdown> shutdown = std::make_shared<Shutdown>());
  ~Pool();

  // A connection that was sound a moment ago. A place of another lane is never taken; when the
  // own ones of kCommit or kFlight are gone, one of kShared is.
  //
  // Fails with kDeadlineExceeded (no place in time) and as connecting does, with an earlier
  // attempt's error perhaps. kWrite fails at once while the standby is away, and so does a lane
  // whose places abandoned commits hold for a reason that the watchdog gave.
  absl::StatusOr<Lease> Acquire(Lane lane, Deadline deadline);
  // The same without waiting: nothing when there is no place, or no connection at hand.
  // The lane kCommit also gets nothing while one of its abandoned commits has not ended.
  std::optional<Lease> TryAcquire(Lane lane);
  // Opens or replaces the connection for commits, if it needs that, before a commit waits for it.
  void PrepareCommits(Deadline deadline);

  // Makes the watchdog look soon. Never blocks, like the next four, which the watchdog calls.
  void WakeWatchdog();
  // Returns the marks of the abandoned commits.
  std::vector<std::int64_t> AbandonedCommits();
  // Frees the place of a commit that has ended.
  void ForgetCommit(std::int64_t mark);
  // `look` is how the watchdog's query went. `is_standby_away` says that a commit has waited for
  // long.
  void NoteLook(absl::Status look, bool is_standby_away);
  // Hands out none of the present connections again.
  void RetireConnections() { retired_before_ = SystemClock().SinceBoot(); }
  // Has the same effect from `when` on, by the boot clock. The next call replaces that time.
  void RetireConnectionsAt(Duration when) { retired_at_ = when; }

 private:
  static constexpr std::size_t kLanes = 6;
  struct Abandoned {
    std::int64_t mark;
    Lane lane;
    Lane place;
  };
  struct Idle {
    std::unique_ptr<Connection> connection;
    Duration since;
  };
  using IdleOnes = std::vector<Idle>;

  bool TakePlace(Lane lane, Lane* place) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void FreePlace(Lane lane, Lane place) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status CheckStandby(Lane lane) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status CheckAbandoned(Lane lane) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Lease Ready(Lease lease);
  std::unique_ptr<Connection> TakeIdle(Lane place);
  absl::Status Connect(Lease& lease, Deadline deadline);
  // Returns whether the lease's connection should be replaced, and nobody has just tried that.
  bool IsDue(const Lease& lease) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Fails only if the server no longer fits. If it has no room, the old connection serves on.
  absl::Status ReplaceIfDue(Lease& lease, Deadline deadline);
  void GiveBack(Lane lane, Lane place, std::unique_ptr<Connection> connection);
  bool IsStale(const Idle& idle, Lane keeper, Duration now) const;
  void MoveStale(Duration now, IdleOnes& closing) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Connector connector_;
  const std::function<void()> refresh_urls_;
  const std::shared_ptr<const Shutdown> shutdown_;
  const std::shared_ptr<Stats> stats_;
  const std::size_t max_idle_;
  const Duration max_lifetime_;
  const Duration max_idle_time_;
  std::atomic<Duration> retired_before_{};
  std::atomic<Duration> retired_at_{};
  ReconnectGate gate_;
  Mutex mutex_;
  CondVar freed_;
  std::array<int, kLanes> places_ ABSL_GUARDED_BY(mutex_);
  // By place. Commits and flights take one of kShared when they have none.
  std::array<IdleOnes, kLanes> idle_ ABSL_GUARDED_BY(mutex_);
  // One connection at a time is replaced, and after a failure none is for a while.
  Deadline next_replacement_ ABSL_GUARDED_BY(mutex_) = Deadline::After({});
  // A flight lost its connection then, so that of the commits may lead to a server that is gone.
  Duration flight_broke_at_ ABSL_GUARDED_BY(mutex_) = {};
  const int max_writes_;
  int writes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<Abandoned> abandoned_ ABSL_GUARDED_BY(mutex_);
  absl::Status look_ ABSL_GUARDED_BY(mutex_);
  bool is_standby_away_ ABSL_GUARDED_BY(mutex_) = false;
  const std::unique_ptr<Watchdog> watchdog_;  // Its thread uses all other members.
};

}  // namespace engine::postgres::inline libhalo
