#include "engine/postgres/admin/grants.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/postgres/admin/exposure.h"
#include "engine/postgres/sql/rights.h"

namespace engine::postgres::inline libhalo {
namespace {

// It takes the schema. A routine without a list of rights may be executed by everybody.
constexpr char kObjectsSql[] = R"sql(with objects(name, target, owner, acl) as (
  select c.relname, 'table ' || c.oid::pg_catalog.regclass, c.relowner, c.relacl
  from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
  where n.nspname = %1$s and c.relname ~ '^halo_' and c.relkind in ('r', 'p', 'v', 'm', 'S')
  union all
  select p.proname, 'routine ' || p.oid::pg_catalog.regprocedure, p.proowner,
    coalesce(p.proacl, pg_catalog.acldefault('f', p.proowner))
  from pg_catalog.pg_proc p join pg_catalog.pg_namespace n on n.oid = p.pronamespace
  where n.nspname = %1$s and p.proname ~ '^halo_')
)sql";

constexpr char kGranteesSql[] = R"sql(select distinct o.name, o.target,
  case when a.grantee = 0 then 'public' else a.grantee::pg_catalog.regrole::text end
from objects o, pg_catalog.aclexplode(o.acl) a where a.grantee <> o.owner)sql";

pqxx::result QueryObjects(pqxx::transaction_base& work, const std::string& schema,
                          const char* query) {
  return work.exec(absl::StrFormat(kObjectsSql, work.quote(schema)) + query);
}

// `role` is quoted.
void GrantOn(pqxx::transaction_base& work, const std::string& schema, const ObjectNames& objects,
             const std::string& role) {
  const std::string in = work.quote_name(schema);
  for (const auto& [rights, table] : kRights) {
    if (objects.contains(table)) {
      work.exec(absl::StrFormat("grant %s on %s.%s to %s", rights, in, table, role));
    }
  }
  if (objects.contains("halo_beats")) {
    work.exec("grant update (min_binary_schema) on " + in + ".halo_schema_migrations to " + role);
  }
  for (const char* routine : kRoutines) {
    if (objects.contains(routine)) {
      work.exec(absl::StrFormat("grant execute on routine %s.%s to %s", in, routine, role));
    }
  }
}

}  // namespace

ObjectNames ListObjects(pqxx::transaction_base& work, const std::string& schema) {
  ObjectNames names;
  for (const auto& row : QueryObjects(work, schema, "select name from objects")) {
    names.insert(row[0].as<std::string>());
  }
  return names;
}

void ResetRightsOfNewObjects(pqxx::transaction_base& work, const std::string& schema,
                             const ObjectNames& before) {
  ObjectNames added = ListObjects(work, schema);
  std::erase_if(added, [&before](const std::string& name) { return before.contains(name); });
  if (added.empty()) {
    return;
  }
  for (const auto& row : QueryObjects(work, schema, kGranteesSql)) {
    if (GUARD_AGAINST("postgres.default-privileges", added.contains(row[0].as<std::string>()))) {
      work.exec(absl::StrFormat("revoke all on %s from %s", row[1].c_str(), row[2].c_str()));
    }
  }
  for (const std::string& role : FindServingRoles(work, schema)) {
    GrantOn(work, schema, added, role);
  }
}

absl::Status GrantToServer(pqxx::transaction_base& work, const std::string& schema,
                           const std::string& role) {
  if (work.exec("select 1 from pg_catalog.pg_roles where rolname = " + work.quote(role)).empty()) {
    return absl::InvalidArgumentError(absl::StrFormat("role %s does not exist", role));
  }
  work.exec("grant usage on schema " + work.quote_name(schema) + " to " + work.quote_name(role));
  GrantOn(work, schema, ListObjects(work, schema), work.quote_name(role));
  return absl::OkStatus();
}

}  // namespace engine::postgres::inline libhalo
