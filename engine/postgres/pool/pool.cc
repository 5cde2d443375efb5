#include "engine/postgres/pool/pool.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/pool/watchdog.h"

namespace engine::postgres::inline libhalo {
namespace {

std::size_t Index(Lane lane) {
  return static_cast<std::size_t>(lane);
}

constexpr Duration kReplacementTimeout = std::chrono::seconds(2);
constexpr Duration kReplacementPause = std::chrono::seconds(10);
// If the role really lacks a right, new connections are denied it too.
constexpr Duration kLifetimeIfDenied = std::chrono::seconds(1);

// These lanes borrow neither a place nor a connection.
bool HasItsOwn(Lane lane) {
  return lane == Lane::kReady || lane == Lane::kLease;
}

bool Writes(Lane lane) {
  return lane == Lane::kCommit || lane == Lane::kLease || lane == Lane::kWrite;
}

absl::Status StandbyAway() {
  return WithReason(Reason::kStandbyAway,
                    absl::UnavailableError("earlier commits wait for a synchronous standby"));
}

Lane KeeperOf(Lane place) {
  const bool is_lent = HasItsOwn(place) ? GUARD("postgres.own-connection", false)
                                        : GUARD("postgres.reserved-connection", false);
  return is_lent ? Lane::kShared : place;
}

}  // namespace

Pool::Lease::Lease(Pool* pool, Lane lane, Lane place, std::unique_ptr<Connection> connection)
    : pool_(pool), lane_(lane), place_(place), connection_(std::move(connection)) {
  ++pool_->stats_->used_connections;
}

Pool::Lease::~Lease() {
  if (pool_ != nullptr) {
    --pool_->stats_->used_connections;
    pool_->GiveBack(lane_, place_, std::move(connection_));
  }
}

Pool::Pool(const Options& options, Connector connector, std::function<void()> refresh_urls,
           std::shared_ptr<const Shutdown> shutdown)
    : connector_(std::move(connector)),
      refresh_urls_(std::move(refresh_urls)),
      shutdown_(std::move(shutdown)),
      stats_(options.stats),
      max_idle_(static_cast<std::size_t>(options.max_idle_conns)),
      max_lifetime_(options.conn_max_lifetime),
      max_idle_time_(options.conn_max_idle_time),
      gate_(SystemRandom()),
      places_{
          1, 1, options.max_conns > 5 ? 2 : 1, options.max_conns > 5 ? options.max_conns - 5 : 1,
          1, 0},
      max_writes_(std::max(1, places_[Index(Lane::kShared)] * 3 / 4)),
      watchdog_(std::make_unique<Watchdog>(*this)) {}

Pool::~Pool() {
  watchdog_->Stop();
}

bool Pool::TakePlace(Lane lane, Lane* place) {
  if (!GUARD("postgres.places-for-reads", lane != Lane::kWrite || writes_ < max_writes_)) {
    return false;
  }
  for (const Lane candidate : {lane, HasItsOwn(lane) ? lane : Lane::kShared}) {
    if (places_[Index(candidate)] > 0) {
      --places_[Index(candidate)];
      writes_ += lane == Lane::kWrite ? 1 : 0;
      *place = candidate;
      return true;
    }
  }
  return false;
}

void Pool::FreePlace(Lane lane, Lane place) {
  ++places_[Index(place)];
  writes_ -= lane == Lane::kWrite ? 1 : 0;
  freed_.SignalAll();
}

// Such a write could only add one more waiting session, and keep its caller's thread.
absl::Status Pool::CheckStandby(Lane lane) const {
  return GUARD("postgres.standby-away", lane != Lane::kWrite || !is_standby_away_)
             ? absl::OkStatus()
             : StandbyAway();
}

// Fails if waiting for a place is in vain for now.
absl::Status Pool::CheckAbandoned(Lane lane) const {
  const auto abandoned = std::ranges::count(abandoned_, lane, &Abandoned::lane);
  if (lane == Lane::kWrite ? abandoned < max_writes_ : lane != Lane::kLease || abandoned == 0) {
    return absl::OkStatus();
  }
  return is_standby_away_ ? StandbyAway() : look_;
}

void Pool::WakeWatchdog() {
  watchdog_->Wake();
}

std::vector<std::int64_t> Pool::AbandonedCommits() {
  MutexLock lock(mutex_);
  std::vector<std::int64_t> marks(abandoned_.size());
  std::ranges::transform(abandoned_, marks.begin(), &Abandoned::mark);
  return marks;
}

void Pool::ForgetCommit(std::int64_t mark) {
  MutexLock lock(mutex_);
  const auto ended = std::ranges::find(abandoned_, mark, &Abandoned::mark);
  FreePlace(ended->lane, ended->place);
  abandoned_.erase(ended);
}

void Pool::NoteLook(absl::Status look, bool is_standby_away) {
  MutexLock lock(mutex_);
  look_ = abandoned_.empty() ? absl::OkStatus() : std::move(look);
  is_standby_away_ = is_standby_away;
  freed_.SignalAll();
}

Pool::Lease Pool::Ready(Lease lease) {
  const auto on_blocked = [this, lane = lease.lane_] {
    WakeWatchdog();
    MutexLock lock(mutex_);
    return CheckStandby(lane);
  };
  lease->set_on_blocked(Writes(lease.lane_) ? Connection::OnBlocked(on_blocked) : nullptr);
  return lease;
}

bool Pool::IsStale(const Idle& idle, Lane keeper, Duration now) const {
  const Duration connected = idle.connection->connected_at();
  const Duration retired = retired_at_;
  return connected < retired_before_.load() ||
         GUARD_AGAINST("postgres.retires-after-silence", connected < retired && retired <= now) ||
         (keeper == Lane::kShared && now - idle.since > max_idle_time_);
}

// The one used last is the likeliest to be good. Looking at it costs a system call; what is found
// dead is closed outside the mutex.
std::unique_ptr<Connection> Pool::TakeIdle(Lane place) {
  for (;;) {
    Idle idle;
    Lane keeper = KeeperOf(place);
    {
      MutexLock lock(mutex_);
      keeper = idle_[Index(keeper)].empty() && !HasItsOwn(place) ? Lane::kShared : keeper;
      IdleOnes& idle_ones = idle_[Index(keeper)];
      if (idle_ones.empty()) {
        return nullptr;
      }
      idle = std::move(idle_ones.back());
      idle_ones.pop_back();
    }
    if (!IsStale(idle, keeper, SystemClock().SinceBoot()) && idle.connection->CheckOpen()) {
      return std::move(idle.connection);
    }
  }
}

// The lease keeps its connection if this fails.
absl::Status Pool::Connect(Lease& lease, Deadline deadline) {
  return gate_.Run(
      [&]() -> absl::Status {
        ASSIGN_OR_RETURN(lease.connection_, connector_(lease.lane_, deadline));
        return absl::OkStatus();
      },
      deadline);
}

// Connections that were made together, when a database came back perhaps, do not all end together:
// up to a tenth of the lifetime is taken off, by the nanosecond in which each was made.
bool Pool::IsDue(const Lease& lease) const {
  const Duration made = lease->connected_at();
  const Duration spread = max_lifetime_ / 10 / 1009 * (made.count() % 1009);
  const Duration age = SystemClock().SinceBoot() - made;
  const bool is_old = age > max_lifetime_ - spread || lease->HasOldLogin() ||
                      (lease->was_denied() && age > kLifetimeIfDenied) ||
                      (lease.place_ == Lane::kCommit && made < flight_broke_at_);
  return is_old && next_replacement_.HasPassed();
}

absl::Status Pool::ReplaceIfDue(Lease& lease, Deadline deadline) {
  {
    MutexLock lock(mutex_);
    if (!IsDue(lease)) {
      return absl::OkStatus();
    }
    next_replacement_ = Deadline::After(kReplacementPause);
  }
  if (GUARD("postgres.new-before-old", false)) {
    lease->Close();
  }
  // The caller needs the rest of its time if the old connection has to serve.
  const absl::Status connected =
      Connect(lease, Deadline::After(std::min(kReplacementTimeout, deadline.Remaining() / 2)));
  if (!connected.ok() && !absl::IsFailedPrecondition(connected)) {
    return absl::OkStatus();
  }
  {
    MutexLock lock(mutex_);
    next_replacement_ = Deadline::After({});
  }
  return lease->CloseOnError(connected);
}

void Pool::PrepareCommits(Deadline deadline) {
  {
    MutexLock lock(mutex_);
    if (places_[Index(Lane::kCommit)] == 0 || !next_replacement_.HasPassed()) {
      return;
    }
    --places_[Index(Lane::kCommit)];
  }
  Lease lease(this, Lane::kCommit, Lane::kCommit, TakeIdle(Lane::kCommit));
  const bool is_open = lease.connection_ != nullptr;
  if (!(is_open ? ReplaceIfDue(lease, deadline) : Connect(lease, deadline)).ok()) {
    MutexLock lock(mutex_);
    next_replacement_ = Deadline::After(kReplacementPause);
  }
}

absl::StatusOr<Pool::Lease> Pool::Acquire(Lane lane, Deadline deadline) {
  RETURN_IF_ERROR(shutdown_->Check());
  refresh_urls_();
  Lane place = lane;
  {
    MutexLock lock(mutex_);
    RETURN_IF_ERROR(CheckStandby(lane));
    while (!TakePlace(lane, &place)) {
      RETURN_IF_ERROR(CheckStandby(lane));
      RETURN_IF_ERROR(CheckAbandoned(lane));
      RETURN_IF_ERROR(shutdown_->Check());
      if (!freed_.WaitUntil(mutex_, deadline) && deadline.HasPassed()) {
        return absl::DeadlineExceededError("all database connections are in use");
      }
    }
  }
  Lease lease(this, lane, place, TakeIdle(place));
  const bool is_open = lease.connection_ != nullptr;
  RETURN_IF_ERROR(is_open ? ReplaceIfDue(lease, deadline) : Connect(lease, deadline));
  return Ready(std::move(lease));
}

std::optional<Pool::Lease> Pool::TryAcquire(Lane lane) {
  Lane place = lane;
  {
    MutexLock lock(mutex_);
    // A placed call waits for the standby without the journal's lock, so such calls could fill the
    // pool. The plain way takes the lock, and only its holder can wait for the standby.
    const bool has_abandoned =
        lane == Lane::kCommit && std::ranges::count(abandoned_, lane, &Abandoned::lane) > 0;
    if (has_abandoned || !TakePlace(lane, &place)) {
      return std::nullopt;
    }
  }
  Lease lease(this, lane, place, TakeIdle(place));
  bool is_ready = lease.connection_ != nullptr;
  if (is_ready) {
    MutexLock lock(mutex_);
    is_ready = !IsDue(lease);  // Acquire will replace it.
  }
  return is_ready ? std::optional<Lease>(Ready(std::move(lease))) : std::nullopt;
}

void Pool::MoveStale(Duration now, IdleOnes& closing) {
  for (std::size_t keeper = 0; keeper < kLanes; ++keeper) {
    IdleOnes& idle_ones = idle_[keeper];
    const auto is_stale = [&](const Idle& idle) {
      return IsStale(idle, static_cast<Lane>(keeper), now);
    };
    const std::size_t most = keeper == Index(Lane::kShared) ? max_idle_ : idle_ones.size();
    if (idle_ones.size() <= most && std::ranges::none_of(idle_ones, is_stale)) {
      continue;
    }
    IdleOnes kept;
    for (Idle& idle : idle_ones) {
      (is_stale(idle) ? closing : kept).push_back(std::move(idle));
    }
    while (kept.size() > most) {
      closing.push_back(std::move(kept.front()));
      kept.erase(kept.begin());
    }
    idle_ones = std::move(kept);
  }
}

void Pool::GiveBack(Lane lane, Lane place, std::unique_ptr<Connection> connection) {
  if (!GUARD("postgres.abandoned-commits",
             connection == nullptr || !Writes(lane) || !connection->left_a_commit())) {
    {
      MutexLock lock(mutex_);
      abandoned_.push_back({connection->mark(), lane, place});
    }
    return WakeWatchdog();
  }
  IdleOnes closing;
  const Duration now = SystemClock().SinceBoot();
  MutexLock lock(mutex_);
  if (connection != nullptr && !connection->broken()) {
    // The flights keep only one for good. The second, which they seldom need, serves others too.
    const bool is_spare = place == Lane::kFlight && !idle_[Index(Lane::kFlight)].empty();
    idle_[Index(is_spare ? Lane::kShared : KeeperOf(place))].push_back(
        {std::move(connection), now});
  } else if (connection != nullptr && lane == Lane::kFlight) {
    flight_broke_at_ = now;
  }
  MoveStale(now, closing);
  FreePlace(lane, place);
}

}  // namespace engine::postgres::inline libhalo
