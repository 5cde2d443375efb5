#include "engine/postgres/sql/routines.h"

#include <utility>
#include <vector>

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/postgres/sql/rights.h"

namespace engine::postgres::inline libhalo {
namespace {

// $1 schema, $2 the routines' names. They read halo_durable only once a row was placed, so a role
// without that right would fail long after its start. A row has a missing right, or else null and
// a routine that Postgres can neither inline nor let commit.
const Statement& kForbiddenRoutinesSql =
    *new Statement{"", R"sql(select 'execute on ' || p.proname::text, null::text
from pg_catalog.pg_proc p join pg_catalog.pg_namespace n on n.oid = p.pronamespace
where n.nspname = $1::text and p.proname = any($2::text[]::name[])
  and not pg_catalog.has_function_privilege(p.oid, 'execute')
union all select 'select on halo_durable', null
from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
where n.nspname = $1::text and c.relname = 'halo_durable'
  and not pg_catalog.has_table_privilege(c.oid, 'select')
union all select null, p.proname::text
from pg_catalog.pg_proc p join pg_catalog.pg_namespace n on n.oid = p.pronamespace
where n.nspname = $1::text and p.proname = any($2::text[]::name[])
  and (p.proconfig is not null or p.prosecdef))sql"};

}  // namespace

Step FindForbiddenRoutines(const Statements& statements) {
  ArrayParam names = TextArray({std::begin(kRoutines), std::end(kRoutines)});
  return {kForbiddenRoutinesSql, Params().Text(statements.schema).Array(std::move(names))};
}

absl::Status CheckMayCallRoutines(const Result& forbidden) {
  if (GUARD("postgres.routines-right", forbidden.rows() == 0)) {
    return absl::OkStatus();
  }
  if (forbidden.IsNull(0, 0)) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the routine %s was altered with SET or SECURITY DEFINER, which makes reads slow and "
        "writes fail; run %s as the owner of the tables",
        forbidden.Bytes(0, 1), CuresOfProgram().migrate));
  }
  return WithReason(Reason::kForbidden, absl::PermissionDeniedError(absl::StrFormat(
                                            "the role lacks %s; run %s as the owner of the tables",
                                            forbidden.Bytes(0, 0), CuresOfProgram().grant)));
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

}  // namespace engine::postgres::inline libhalo
