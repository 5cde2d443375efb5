#include "api/main/database_metrics.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "api/common/version.h"
#include "engine/postgres/client/vacuum_watch.h"

namespace api {
namespace {

using engine::postgres::DbError;
using engine::postgres::kDbErrorNames;
using engine::postgres::kSqlFailureNames;
using engine::postgres::kSqlOperationNames;
using engine::postgres::kSqlTableNames;
using engine::postgres::QueryTimes;
using engine::postgres::SqlFailure;
using engine::postgres::SqlOperation;
using engine::postgres::Stats;

void AddQueries(const QueryTimes& queries, Samples& samples) {
  for (const QueryTimes::Series& series : queries.Collect()) {
    Sample sample{
        "hyperfleet_db_query_duration_seconds",
        "Statement duration, measured from the result of the previous statement.",
        MetricType::kHistogram, series.sum,
        WithApiLabels(
            {{"operation",
              std::string(kSqlOperationNames[static_cast<std::size_t>(series.kind.operation)])},
             {"table", std::string(kSqlTableNames[series.kind.table])}})};
    for (std::size_t i = 0; i < series.within.size(); ++i) {
      const bool is_last = i == std::size(QueryTimes::kBounds);
      sample.buckets.emplace_back(
          is_last ? std::numeric_limits<double>::infinity() : QueryTimes::kBounds[i],
          series.within[i]);
    }
    samples.push_back(std::move(sample));
  }
  for (std::size_t operation = 0; operation < std::size(kSqlOperationNames); ++operation) {
    for (std::size_t failure = 0; failure < std::size(kSqlFailureNames); ++failure) {
      const auto count =
          queries.failures(static_cast<SqlOperation>(operation), static_cast<SqlFailure>(failure));
      if (count > 0) {
        samples.Counter("hyperfleet_db_errors_total", "Statements that failed.", count,
                        WithApiLabels({{"operation", std::string(kSqlOperationNames[operation])},
                                       {"error_type", std::string(kSqlFailureNames[failure])}}));
      }
    }
  }
}

void AddWakeUps(const Stats& stats, Samples& samples) {
  const bool is_listening = stats.is_listening;
  for (const bool listen : {true, false}) {
    samples.Gauge("halo_db_wakeup_mode",
                  "1 for the mode by which this replica learns of other replicas' commits.",
                  listen == is_listening ? 1.0 : 0.0, {{"mode", listen ? "listen" : "poll"}});
  }
  const auto add = [&samples](const char* event, std::uint64_t count) {
    samples.Counter("halo_db_wakeups_total",
                    "Notifications sent and received, and polls made in their place.", count,
                    {{"event", event}});
  };
  add("sent", stats.wake_ups_sent);
  add("received", stats.wake_ups_received);
  add("polled", stats.wake_ups_polled);
}

void AddVacuum(const engine::postgres::VacuumStats& stats, Samples& samples) {
  samples.Gauge("halo_db_vacuum_blocked_seconds",
                "How long this replica has seen a snapshot, transaction or slot block vacuum.",
                std::chrono::duration<double>(stats.blocked_for.load()).count());
  samples.Counter("halo_db_row_work_seconds_total",
                  "The database's time for leases, key-value rows and budgets, without commits.",
                  static_cast<double>(stats.row_work_micros) / 1e6);
}

}  // namespace

void AddDatabase(const Stats& stats, Samples& samples) {
  for (std::size_t i = 0; i < std::size(kDbErrorNames); ++i) {
    samples.Counter("halo_db_errors_total", "Statements and connects that failed, by kind.",
                    stats.errors(static_cast<DbError>(i)),
                    {{"kind", std::string(kDbErrorNames[i])}});
  }
  const auto used = static_cast<double>(stats.used_connections.load());
  const auto open = static_cast<double>(stats.open_connections.load());
  const auto add_open = [&samples](std::string_view state, double value) {
    samples.Gauge("halo_db_open_connections", "Open connections, in use or idle.",
                  std::max(0.0, value), {{"state", std::string(state)}});
  };
  add_open("idle", open - used);
  add_open("used", used);
  samples.Gauge("hyperfleet_db_connections_open", "Open connections.", std::max(0.0, open),
                WithApiLabels({}));
  samples.Gauge("hyperfleet_db_connections_in_use", "Connections in use.", std::max(0.0, used),
                WithApiLabels({}));
  AddQueries(stats.queries, samples);
  AddWakeUps(stats, samples);
  AddVacuum(engine::postgres::VacuumStatsOfProcess(), samples);
  samples.Counter("halo_db_connects_total", "Connections made.", stats.connects.load());
  double synchronous = 0;
  for (const auto& [name, value] : stats.facts()) {
    synchronous = name == "replication" && value == "synchronous" ? 1 : synchronous;
  }
  samples.Gauge("halo_db_synchronous",
                "1 when commits wait for a standby, so that a failover loses none.", synchronous);
}

}  // namespace api
