#include "engine/postgres/routines.h"

#include <utility>
#include <vector>

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/rights.h"

namespace engine::inline halo::postgres {
namespace {

// $1 schema, $2 the routines' names.
const Statement& kRoutinesSql = *new Statement{
    "",
    "select pg_catalog.count(*) filter (where not r.is_newer),"
    " pg_catalog.count(*) filter (where r.is_allowed and not r.is_newer),"
    " pg_catalog.count(*) filter (where r.is_allowed and r.is_newer)"
    " from pg_catalog.pg_proc p join pg_catalog.pg_namespace n on n.oid = p.pronamespace,"
    " lateral (select p.proname in ('halo_is_page', 'halo_lock') as is_newer,"
    "  pg_catalog.has_function_privilege(p.oid, 'execute') as is_allowed) r"
    " where n.nspname = $1::text and p.proname = any($2::text[])"};
enum RoutinesColumn { kExisting, kExecutable, kExecutableNewer };
// The others work without the newer ones.
constexpr std::int64_t kNewerRoutines = 2;
constexpr std::int64_t kNeededRoutines = std::ssize(kRoutines) - kNewerRoutines;

}  // namespace

absl::Status DetectRoutines(Connection& connection, const Statements& statements,
                            Deadline deadline) {
  ArrayParam names(kTextOid, std::size(kRoutines));
  for (const char* name : kRoutines) {
    names.AddBytes(name);
  }
  const Params params = Params().Text(statements.schema).Array(std::move(names));
  const RunOutcome outcome = connection.Run({{kRoutinesSql, params}}, deadline);
  RETURN_IF_ERROR(outcome.status);
  const Result& row = outcome.results[0];
  if (row.Int64(0, kExisting) < kNeededRoutines) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the database lacks the routines of 0005_routines.sql; run %s as the owner of the tables",
        CuresOfProgram().grant));
  }
  if (GUARD_AGAINST("postgres.routines-right", row.Int64(0, kExecutable) < kNeededRoutines)) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the role lacks execute on Halo's routines; run %s as the owner of the tables",
        CuresOfProgram().grant));
  }
  connection.set_has_routines(true);
  connection.set_has_newer_routines(row.Int64(0, kExecutableNewer) == kNewerRoutines);
  return absl::OkStatus();
}

void AddRoutineSettings(const Connection& connection, const Statements& statements,
                        std::int64_t lock_ms, Params& params) {
  const std::string lock_text = std::to_string(lock_ms);
  std::vector<Setting> settings;
  if (connection.pooled()) {
    settings.push_back({"search_path", statements.schema_path});
    settings.insert(settings.end(), std::begin(kPins), std::end(kPins));
  }
  settings.push_back({"lock_timeout", lock_text});
  ArrayParam names(kTextOid, settings.size());
  ArrayParam values(kTextOid, settings.size());
  for (const Setting& setting : settings) {
    names.AddBytes(setting.name);
    values.AddBytes(setting.value);
  }
  params.Array(std::move(names)).Array(std::move(values));
}

}  // namespace engine::inline halo::postgres
