#include "engine/postgres/admin/exposure.h"

#include <absl/strings/str_format.h>

#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/client/sqlstate.h"
#include "engine/postgres/sql/rights.h"

namespace engine::postgres::inline libhalo {
namespace {

// It takes the schema, the names of the tables, and a server's role.
constexpr char kAccessSql[] = R"sql(with tables as (
  select c.*, pg_catalog.format('%%I.%%I', n.nspname, c.relname) as full_name
  from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
  where n.nspname = %s and c.relname in (%s)),
grants as (
  select t.relname, t.full_name, a.* from tables t,
    lateral (select t.relacl union all select attacl from pg_catalog.pg_attribute
             where attrelid = t.oid and not attisdropped) l(acl),
    pg_catalog.aclexplode(l.acl) a
  where a.grantee <> t.relowner),
granted as (
  select grantee from grants where relname = 'halo_journal' and grantee <> 0 group by grantee
  having '{DELETE,INSERT,SELECT}' =
    pg_catalog.array_agg(distinct privilege_type order by privilege_type)),
servers as (
  select * from pg_catalog.pg_roles r where r.rolname in (current_user, session_user, %s)
    or r.oid in (select grantee from granted))
)sql";

// Each row has a role, the command that ends its access, and who can run that.
//
// With REPLICATION, a role that can connect reads every change from a logical slot. That attribute
// or a membership counts only if it lets somebody log in who is no administrator. Providers give
// their administrators both, and CREATEROLE in place of SUPERUSER.
constexpr char kOtherRolesSql[] =
    R"sql(select coalesce(pg_catalog.quote_ident(r.rolname), 'public'),
  'revoke all on ' || pg_catalog.string_agg(distinct g.full_name, ', ' order by g.full_name)
    || ' from ' || coalesce(pg_catalog.quote_ident(r.rolname), 'public')
    || case when pg_catalog.bool_or(g.is_grantable) then ' cascade' else '' end,
  'the owner of the tables'
from grants g left join pg_catalog.pg_roles r on r.oid = g.grantee
where r.rolsuper is not true and g.grantee not in (select oid from servers)
group by r.rolname
union
select w.role::pg_catalog.regrole::text, pg_catalog.format(w.cure, w.role::pg_catalog.regrole,
  w.granted::pg_catalog.regrole), 'an administrator'
from (select member, roleid, 'revoke %2$s from %1$s' from pg_catalog.pg_auth_members
    where roleid in (select relowner from tables) or pg_catalog.pg_get_userbyid(roleid) in
      ('pg_read_all_data', 'pg_write_all_data', 'pg_read_server_files', 'pg_write_server_files',
       'pg_execute_server_program')
  union all
  select oid, null, 'alter role %s noreplication' from pg_catalog.pg_roles
    where rolreplication and pg_catalog.current_setting('wal_level') = 'logical')
  w(role, granted, cure)
where exists (select from pg_catalog.pg_roles l
    where l.rolcanlogin and not l.rolsuper and not l.rolcreaterole
      and l.oid not in (select oid from servers union select relowner from tables)
      and pg_catalog.pg_has_role(l.oid, w.role, 'member')
      and (w.granted is not null
        or pg_catalog.has_database_privilege(l.oid, pg_catalog.current_database(), 'connect')))
order by 1, 2)sql";

constexpr char kRowSecuritySql[] = R"sql(select pg_catalog.quote_ident(s.rolname),
  pg_catalog.string_agg(t.relname, ', ' order by t.relname)
from servers s, tables t
where t.relrowsecurity and not s.rolsuper and not s.rolbypassrls
  and (t.relforcerowsecurity or not pg_catalog.pg_has_role(s.oid, t.relowner, 'usage'))
group by s.rolname order by s.rolname <> current_user, s.rolname)sql";

// Each row has a setting, its values that log nothing, and the setting whose 0 keeps the parameters
// out. Those of an extension are null where it is not loaded.
const Statement& kLoggedParametersSql =
    *new Statement{.name = "",
                   .sql = R"sql(select s.name, pg_catalog.current_setting(s.name, true), s.bound,
  pg_catalog.quote_ident(session_user)
from (values ('log_statement', '{none,ddl}', 'log_parameter_max_length'),
  ('log_min_duration_statement', '{-1}', 'log_parameter_max_length'),
  ('log_min_duration_sample', '{-1}', 'log_parameter_max_length'),
  ('log_transaction_sample_rate', '{0}', 'log_parameter_max_length'),
  ('auto_explain.log_min_duration', '{-1}', 'auto_explain.log_parameter_max_length'),
  ('pgaudit.log', '{none}', 'pgaudit.log_parameter')) s(name, quiet, bound)
where pg_catalog.current_setting(s.name, true) <> all(s.quiet::text[])
  and pg_catalog.current_setting(s.bound, true) not in ('0', 'off'))sql",
                   .is_optional = true};

pqxx::result QueryAccess(pqxx::transaction_base& work, const std::string& schema,
                         const std::string& server_role, const char* query) {
  std::string tables;
  for (const auto& [rights, table] : kRights) {
    tables += (tables.empty() ? "" : ", ") + work.quote(std::string(table));
  }
  return work.exec(
      absl::StrFormat(kAccessSql, work.quote(schema), tables, work.quote(server_role)) + query);
}

}  // namespace

std::vector<std::string> FindServingRoles(pqxx::transaction_base& work, const std::string& schema) {
  std::vector<std::string> roles;
  for (const auto& row :
       QueryAccess(work, schema, "", "select grantee::pg_catalog.regrole::text from granted")) {
    roles.push_back(row[0].as<std::string>());
  }
  return roles;
}

std::vector<Concern> FindOtherRoles(pqxx::transaction_base& work, const std::string& schema,
                                    const std::string& server_role) {
  std::vector<Concern> concerns;
  for (const auto& row : QueryAccess(work, schema, server_role, kOtherRolesSql)) {
    const auto role = row[0].as<std::string>();
    concerns.push_back(
        {absl::StrFormat("%s can reach Halo's tables, which hold all data unmasked",
                         role == "public" ? "every role" : "the role " + role),
         absl::StrFormat("unless you mean that, run `%s` as %s", row[1].c_str(), row[2].c_str())});
  }
  return concerns;
}

std::vector<Concern> FindRowSecurity(pqxx::transaction_base& work, const std::string& schema,
                                     const std::string& server_role) {
  std::vector<Concern> concerns;
  for (const auto& row : QueryAccess(work, schema, server_role, kRowSecuritySql)) {
    concerns.push_back({absl::StrFormat("row-level security keeps the role %s from using %s",
                                        row[0].c_str(), row[1].c_str()),
                        kRowSecurityCure});
  }
  return concerns;
}

absl::StatusOr<std::vector<Concern>> FindLoggedParameters(Connection& connection,
                                                          Deadline deadline) {
  const RunOutcome outcome = connection.Run({{kLoggedParametersSql, {}}}, deadline);
  std::vector<Concern> concerns;
  if (absl::IsUnimplemented(outcome.status)) {
    return concerns;
  }
  RETURN_IF_ERROR(outcome.status);
  const Result& rows = outcome.results[0];
  for (int row = 0; row < rows.rows(); ++row) {
    concerns.push_back(
        {absl::StrFormat("%s = %s can write Halo's data, secrets included, to Postgres' log",
                         rows.Bytes(row, 0), rows.Bytes(row, 1)),
         absl::StrFormat("run `alter role %s set %s = 0` as a superuser, or set that value in your "
                         "provider's settings; then restart the servers",
                         rows.Bytes(row, 3), rows.Bytes(row, 2))});
  }
  return concerns;
}

void WarnOf(const std::vector<Concern>& concerns) {
  for (const Concern& concern : concerns) {
    Log(Severity::kWarning, concern.what, {{"cure", concern.cure}});
  }
}

void WarnOfLoggedParameters(Connection& connection, Deadline deadline) {
  WarnOf(FindLoggedParameters(connection, deadline).value_or(std::vector<Concern>()));
}

}  // namespace engine::postgres::inline libhalo
