#include "engine/postgres/client/vacuum_watch.h"

#include "engine/base/status_macros.h"
#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {
namespace {

// Returns the next transaction id, and the age of the oldest one that somebody needs. Our own
// snapshot covers the writing and prepared transactions of all databases. A standby's feedback has
// no database, and a vacuum blocks no other.
const Statement& kHorizonSql = *new Statement{
    .name = "",
    .sql =
        "select pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot())::text::int8,"
        " greatest(0, (select max(pg_catalog.age(s.xmin)) from pg_catalog.pg_replication_slots s),"
        " (select max(pg_catalog.age(a.backend_xmin)) from pg_catalog.pg_stat_activity a"
        "  where (a.datname is null or a.datname = pg_catalog.current_database())"
        "  and a.pid not in (select v.pid from pg_catalog.pg_stat_progress_vacuum v)))",
    .is_optional = true};

}  // namespace

absl::StatusOr<Duration> VacuumWatch::Look(Connection& connection, Duration now,
                                           Deadline deadline) {
  const RunOutcome outcome = connection.Run({{kHorizonSql, {}}}, deadline);
  RETURN_IF_ERROR(outcome.status);
  const std::int64_t next = outcome.results[0].Int64(0, 0);
  const std::int64_t oldest = next - outcome.results[0].Int32(0, 1);
  if (!looks_.empty() && next < looks_.back().first) {
    looks_.clear();  // Another server answers.
  }
  while (!looks_.empty() && looks_.front().first <= oldest) {
    looks_.pop_front();
  }
  looks_.emplace_back(next, now);
  return now - looks_.front().second;
}

VacuumStats& VacuumStatsOfProcess() {
  static VacuumStats stats;
  return stats;
}

}  // namespace engine::postgres::inline libhalo
