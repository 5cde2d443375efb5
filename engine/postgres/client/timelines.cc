#include "engine/postgres/client/timelines.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::postgres::inline libhalo {
namespace {

const Statement& kSystemSql =
    *new Statement{"",
                   "select system_identifier, pg_catalog.pg_postmaster_start_time()"
                   " from pg_catalog.pg_control_system()"};

// The checkpoint has a new timeline only after the standby's next restartpoint.
constexpr std::string_view kStandbyTimelineSql =
    "greatest(c.timeline_id, r.min_recovery_end_timeline)"
    " from pg_catalog.pg_control_checkpoint() c, pg_catalog.pg_control_recovery() r";

}  // namespace

absl::StatusOr<ServerTimeline> ReadTimeline(Connection& connection, bool is_standby,
                                            Deadline deadline) {
  const Statement timeline{
      .name = "",
      .sql = "select " + std::string(is_standby ? kStandbyTimelineSql : kTimelineSql),
      .is_optional = true};
  const RunOutcome outcome = connection.Run({{kSystemSql, {}}, {timeline, {}}}, deadline);
  RETURN_IF_ERROR(absl::IsUnimplemented(outcome.status) ? absl::OkStatus() : outcome.status);
  return ServerTimeline{outcome.results[0].Int64(0, 0), outcome.results[0].Time(0, 1),
                        outcome.status.ok() ? outcome.results[1].Int32(0, 0) : 0};
}

absl::Status CheckIsNewest(const ServerTimeline& server, std::span<const ServerTimeline> all) {
  for (const ServerTimeline& other : all) {
    if (server.timeline != 0 && other.system_identifier == server.system_identifier &&
        GUARD_AGAINST("postgres.highest-timeline", other.timeline > server.timeline)) {
      return absl::UnavailableError(absl::StrFormat(
          "the server is on timeline %d, but another host is on timeline %d: it is a former "
          "primary and may lack acknowledged writes; stop it, or take the newer host out of the "
          "URL if you mean to go back",
          server.timeline, other.timeline));
    }
  }
  return absl::OkStatus();
}

}  // namespace engine::postgres::inline libhalo
