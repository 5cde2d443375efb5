#include "engine/postgres/admin/owner.h"

#include <absl/strings/str_format.h>

namespace engine::postgres::inline libhalo {
namespace {

// This is the right that SET ROLE needs, as pg_has_role calls it.
constexpr char kSetRoleRightSql[] =
    "case when pg_catalog.current_setting('server_version_num')::int4 < 160000"
    " then 'member' else 'set' end";

// It takes the schema and that right. Another role may have run an earlier migration, and may own
// what that has created. The session must also keep its right to grant the schema to a server.
constexpr char kOwnerOfStoreSql[] = R"sql(select pg_catalog.pg_get_userbyid(l.relowner)
from pg_catalog.pg_class l join pg_catalog.pg_namespace n on n.oid = l.relnamespace
where n.nspname = %s and l.relname = 'halo_schema_migrations'
  and pg_catalog.pg_has_role(session_user, l.relowner, %s)
  and pg_catalog.has_schema_privilege(l.relowner, n.oid, 'create')
  and pg_catalog.has_schema_privilege(l.relowner, n.oid, 'usage')
  and pg_catalog.has_schema_privilege(l.relowner, n.oid, 'usage with grant option')
    >= pg_catalog.has_schema_privilege(n.oid, 'usage with grant option')
  and not exists (select from (
      select relowner from pg_catalog.pg_class where relnamespace = n.oid and relname ~ '^halo_'
      union
      select proowner from pg_catalog.pg_proc where pronamespace = n.oid and proname ~ '^halo_')
    o(owner) where not pg_catalog.pg_has_role(l.relowner, o.owner, 'usage')))sql";

// Some hosts hide their other tenants.
constexpr char kSeesRolesSql[] =
    "select pg_catalog.has_table_privilege('pg_catalog.pg_roles', 'select')"
    " and pg_catalog.has_table_privilege('pg_catalog.pg_database', 'select')";

// It takes the schema, that right, and the server's role. Providers make every login a member of
// their administrators' role, so an administrator does not count.
constexpr char kCreatorsSql[] = R"sql(select r.rolname
from pg_catalog.pg_roles r, pg_catalog.pg_namespace n, pg_catalog.pg_database d
where n.nspname = %s and d.datname = pg_catalog.current_database()
  and r.oid in (select grantee from pg_catalog.aclexplode(n.nspacl) where privilege_type = 'CREATE'
    union values (n.nspowner), (d.datdba))
  and r.rolname !~ '^pg_' and not r.rolsuper and not r.rolcreaterole
  and pg_catalog.has_schema_privilege(r.oid, n.oid, 'create')
  and pg_catalog.has_schema_privilege(r.oid, n.oid, 'usage')
  and pg_catalog.pg_has_role(r.oid, 'usage') and pg_catalog.pg_has_role(session_user, r.oid, %s)
  and not exists (select from pg_catalog.pg_roles s
    where s.rolname = current_user and (s.rolsuper or s.rolcreaterole)
      or s.rolname = %s and s.rolname <> current_user and r.rolname <> current_user
        and pg_catalog.pg_has_role(s.oid, r.oid, 'member')))sql";

std::optional<std::string> OnlyRoleIn(const pqxx::result& rows) {
  return rows.size() == 1 ? std::optional(rows[0][0].as<std::string>()) : std::nullopt;
}

}  // namespace

std::optional<std::string> OwnerOfStore(pqxx::transaction_base& work, const std::string& schema) {
  return OnlyRoleIn(
      work.exec(absl::StrFormat(kOwnerOfStoreSql, work.quote(schema), kSetRoleRightSql)));
}

std::optional<std::string> OwnerForNewStore(pqxx::transaction_base& work, const std::string& schema,
                                            const std::string& server_role) {
  if (!work.exec(kSeesRolesSql)[0][0].as<bool>()) {
    return std::nullopt;
  }
  return OnlyRoleIn(work.exec(absl::StrFormat(kCreatorsSql, work.quote(schema), kSetRoleRightSql,
                                              work.quote(server_role))));
}

}  // namespace engine::postgres::inline libhalo
