#include "engine/postgres/barrier.h"

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/lineage.h"
#include "engine/postgres/schema.h"

namespace engine::inline halo::postgres {

Statement SetBarrierSql(std::uint32_t level) {
  const int lifted = EmbeddedMigrations()[kBarrierSchema - 1].min_binary_schema;
  return {"", absl::StrFormat("update halo_schema_migrations set min_binary_schema = %d"
                              " where version = %d returning 1",
                              level >= kLineageLevel ? kBarrierSchema : lifted, kBarrierSchema)};
}

Statement CanSetBarrierSql() {
  return {"", absl::StrFormat("select pg_catalog.has_column_privilege(tableoid,"
                              " 'min_binary_schema', 'update')"
                              " from halo_schema_migrations where version = %d",
                              kBarrierSchema)};
}

absl::Status CheckCanSetBarrier(const Result& found, std::uint32_t level) {
  if (level != 0 && level != kLineageLevel) {
    return absl::FailedPreconditionError(
        absl::StrFormat("this release has no version barrier for feature level %d", level));
  }
  if (found.rows() == 1 && found.Bool(0, 0)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrFormat("%s; run %s as the owner of the tables",
                      found.rows() == 0 ? "the database lacks the migration 0006_upgrades.sql"
                                        : "the role may not set the version barrier",
                      CuresOfProgram().grant));
}

absl::Status RequireLevelOn(const Source& source, std::uint32_t level) {
  const Statement check = CanSetBarrierSql();
  ASSIGN_OR_RETURN(const Result found, AskPresent(source, {check, {}}));
  RETURN_IF_ERROR(CheckCanSetBarrier(found, level));
  if (level == 0) {
    return absl::OkStatus();
  }
  const Statement lock_heartbeats{"", "lock table halo_heartbeat in share mode"};
  const Statement raise = SetBarrierSql(level);
  std::vector<Step> steps;
  // These wait for the appends and heartbeats that have passed the triggers already.
  if (!GUARD("postgres.barrier-waits", false)) {
    steps.push_back(
        {source.statements.lock, Params().Int64(LimitsFor(source.deadline).statement_ms)});
    steps.push_back({lock_heartbeats, {}});
  }
  // A repeat updates the row too, so that its commit waits for the standby.
  steps.push_back({raise, {}});
  ASSIGN_OR_RETURN(const std::vector<Result> results,
                   WritePresent(source, std::move(steps), source.deadline.Remaining()));
  return results.back().rows() == 1
             ? absl::OkStatus()
             : absl::UnavailableError("the database schema changed during the call");
}

}  // namespace engine::inline halo::postgres
