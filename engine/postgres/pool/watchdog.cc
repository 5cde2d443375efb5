#include "engine/postgres/pool/watchdog.h"

#include <algorithm>
#include <set>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/client/server_picker.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kLookInterval = std::chrono::milliseconds(200);
constexpr Duration kLookTimeout = std::chrono::seconds(2);
constexpr Duration kSurveyInterval = std::chrono::seconds(2);
// Each refusal is a line in the server's log.
constexpr Duration kRefusedSurveyInterval = std::chrono::minutes(1);

// The wait of another role's session is null. The append procedure cannot limit its own time, so
// one that a trigger keeps busy counts as stalled too.
const std::string kMarkedSql = absl::StrFormat(
    "(select l.pid, l.pid || '/' || l.virtualtransaction as name,"
    " l.classid::int8 << 32 | l.objid::int8 as mark,"
    " coalesce(a.wait_event in ('ClientRead', 'ClientWrite') or a.query like '%s'"
    "  and a.wait_event is distinct from 'SyncRep'"
    "  and a.query_start < pg_catalog.clock_timestamp() - interval '4 s', false) as is_stalled,"
    " coalesce(a.wait_event = 'SyncRep'"
    "  and a.query_start < pg_catalog.clock_timestamp() - interval '2 s', false) as "
    "waits_for_standby"
    " from pg_catalog.pg_locks l left join lateral pg_catalog.pg_stat_get_activity(l.pid) a on true"
    " where l.locktype = 'advisory' and l.classid = %d and l.objsubid = 1"
    " and l.database = (select d.oid from pg_catalog.pg_database d"
    "  where d.datname = pg_catalog.current_database())) t",
    "call %", kMarkClass);

enum MarkedColumn { kMarkedName, kMarkedMark, kIsStalled, kWaitsForStandby };
const Statement& kListMarkedSql = *new Statement{
    "", "select t.name, t.mark, t.is_stalled, t.waits_for_standby from " + kMarkedSql};
const Statement& kEndSessionSql =
    *new Statement{.name = "",
                   .sql = "select pg_catalog.pg_terminate_backend(t.pid) from " + kMarkedSql +
                          " where t.name = $1::text and t.is_stalled",
                   .is_optional = true};
const Statement& kBeLoginSql =
    *new Statement{"", "select pg_catalog.set_config('role', 'none', true)"};

// A session belongs to its login. A role that the URL chooses may neither see nor end it.
RunOutcome RunAsLogin(Connection& connection, Step step, Deadline deadline) {
  std::vector<Step> steps;
  if (!connection.role().empty()) {
    steps.push_back({kBeLoginSql, {}});
  }
  steps.push_back(std::move(step));
  return connection.Run(steps, deadline);
}

}  // namespace

Watchdog::Watchdog(Pool& pool)
    : pool_(pool), thread_("db-watchdog", [this] { WatchUntilStopped(); }) {}

void Watchdog::Wake() {
  MutexLock lock(mutex_);
  is_woken_ = true;
  changed_.Signal();
}

void Watchdog::Stop() {
  {
    MutexLock lock(mutex_);
    is_stopping_ = true;
    changed_.Signal();
  }
  thread_.Join();
}

void Watchdog::WatchUntilStopped() {
  Deadline next = Deadline::Infinite();
  bool was_ok = true;
  while (true) {
    {
      MutexLock lock(mutex_);
      while (!is_stopping_ && !is_woken_ && !next.HasPassed()) {
        changed_.WaitUntil(mutex_, next);
      }
      if (is_stopping_) {
        return;
      }
      is_woken_ = false;
    }
    is_standby_away_ = false;
    const absl::Status look = Look();
    if (std::exchange(was_ok, look.ok()) && !look.ok()) {
      Log(Severity::kInfo, "the watchdog cannot ask the database", {{"error", MessageOf(look)}});
    }
    pool_.NoteLook(look, is_standby_away_);
    const bool is_done = !is_standby_away_ && stalled_.empty() && pool_.AbandonedCommits().empty();
    next = is_done ? Deadline::Infinite() : Deadline::After(kLookInterval);
  }
}

absl::Status Watchdog::Look() {
  // They are listed before the query, so each had begun when the server was asked.
  const std::vector<std::int64_t> abandoned = pool_.AbandonedCommits();
  ASSIGN_OR_RETURN(const Pool::Lease lease,
                   pool_.Acquire(Lane::kReady, Deadline::After(kConnectAttempt)));
  const Deadline deadline = Deadline::After(kLookTimeout);
  const RunOutcome listed = RunAsLogin(*lease, {kListMarkedSql, {}}, deadline);
  RETURN_IF_ERROR(listed.status);
  const Result& rows = listed.results.back();
  const Duration now = SystemClock().SinceBoot();
  const std::map<std::string, Duration> before = std::exchange(stalled_, {});
  std::set<std::int64_t> ended(abandoned.begin(), abandoned.end());
  for (int row = 0; row < rows.rows(); ++row) {
    const bool is_abandoned = ended.erase(rows.Int64(row, kMarkedMark)) > 0;
    is_standby_away_ = is_standby_away_ || rows.Bool(row, kWaitsForStandby);
    if (!rows.Bool(row, kIsStalled)) {
      continue;
    }
    const std::string name(rows.Bytes(row, kMarkedName));
    const Duration since = before.contains(name) ? before.at(name) : now;
    stalled_[name] = since;
    if (GUARD_AGAINST("postgres.end-stalled", is_abandoned || now - since >= kStallLimit)) {
      RETURN_IF_ERROR(EndSession(*lease, name, deadline));
    }
  }
  for (const std::int64_t mark : ended) {
    pool_.ForgetCommit(mark);
  }
  if (next_survey_.HasPassed()) {
    Survey(*lease, deadline);
  }
  return absl::OkStatus();
}

void Watchdog::Survey(Connection& connection, Deadline deadline) {
  const absl::StatusOr<bool> is_subscriber = IsSubscriber(connection, deadline);
  if (GUARD_AGAINST("postgres.leave-subscriber", is_subscriber.value_or(false))) {
    pool_.RetireConnections();
  }
  const absl::StatusOr<Duration> blocked =
      vacuum_.Look(connection, SystemClock().SinceBoot(), deadline);
  if (blocked.ok()) {
    VacuumStatsOfProcess().blocked_for = *blocked;
  }
  const bool is_refused =
      absl::IsUnimplemented(is_subscriber.status()) || absl::IsUnimplemented(blocked.status());
  next_survey_ = Deadline::After(is_refused ? kRefusedSurveyInterval : kSurveyInterval);
}

absl::Status Watchdog::EndSession(Connection& connection, const std::string& transaction,
                                  Deadline deadline) {
  const RunOutcome outcome =
      RunAsLogin(connection, {kEndSessionSql, Params().Text(transaction)}, deadline);
  if (absl::IsUnimplemented(outcome.status)) {
    if (!std::exchange(has_warned_, true)) {
      Log(Severity::kWarning, "cannot end a stalled database session",
          {{"transaction", transaction}, {"error", MessageOf(outcome.status)}});
    }
    return absl::OkStatus();
  }
  if (outcome.status.ok() && outcome.results.back().rows() > 0) {
    Log(Severity::kWarning, "stalled database session ended", {{"transaction", transaction}});
  }
  return outcome.status;
}

}  // namespace engine::postgres::inline libhalo
