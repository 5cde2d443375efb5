#include "engine/postgres/admin/inspect.h"

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "engine/postgres/admin/altered_routines.h"
#include "engine/postgres/admin/exposure.h"
#include "engine/postgres/admin/lost_constraints.h"
#include "engine/postgres/admin/readers.h"
#include "engine/postgres/client/server_facts.h"
#include "engine/postgres/pool/session.h"
#include "engine/postgres/sql/beat_rows.h"
#include "engine/postgres/sql/rights.h"
#include "engine/postgres/sql/schema.h"

namespace engine::postgres::inline libhalo {
namespace {

// A role without pg_read_all_stats sees the transactions of its own sessions only.
const Statement kActivitySql{"", R"sql(select clock_timestamp(),
  current_user || '@' || current_database(),
  current_setting('autovacuum') = 'on',
  (select count(*) from pg_catalog.pg_stat_replication),
  (select coalesce(sum(numbackends), 0)::int8 from pg_catalog.pg_stat_database),
  current_setting('max_connections')::int8,
  (select max(age(datfrozenxid))::int8 from pg_catalog.pg_database),
  (select coalesce(extract(epoch from now() - min(xact_start)), 0)::int8
   from pg_catalog.pg_stat_activity where backend_type = 'client backend'),
  (select count(*) from pg_catalog.pg_replication_slots where not active),
  pg_catalog.pg_database_size(current_database()))sql"};

constexpr char kMissingRightsSql[] = R"sql(select r || ' on ' || $2::text
from unnest(string_to_array($3::text, ', ')) r, pg_catalog.pg_class c
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
where nspname = $1::text and relname = $2::text and not has_table_privilege(c.oid, r))sql";

constexpr char kForbiddenRoutineSql[] = R"sql(select 1 from pg_catalog.pg_proc p
  join pg_catalog.pg_namespace n on n.oid = p.pronamespace
where nspname = $1::text and proname = $2::text
  and not has_function_privilege(p.oid, 'execute'))sql";

absl::Status InspectServer(Connection& connection, Inspection& found) {
  const Deadline deadline = Deadline::After(std::chrono::seconds(30));
  ASSIGN_OR_RETURN(const ServerFacts facts, ReadFacts(connection, deadline));
  found.version = absl::StrFormat("%d.%d", facts.version / 10000, facts.version % 10000);
  found.certificate = connection.ServerCertificate();
  found.server_fit = CheckFacts(facts, /*require_synchronous=*/false);
  found.takes_writes = facts.takes_writes();
  found.is_durable = facts.is_durable();
  found.is_synchronous = facts.has_synchronous_standby();
  ASSIGN_OR_RETURN(found.logged_parameters, FindLoggedParameters(connection, deadline));
  const Timestamp sent = SystemClock().Now();
  const RunOutcome outcome = connection.Run({{kActivitySql, {}}}, deadline);
  RETURN_IF_ERROR(outcome.status);
  const Result& row = outcome.results[0];
  found.clock_ahead = std::chrono::microseconds(row.Time(0, 0).micros - sent.micros);
  found.server = row.Bytes(0, 1);
  found.vacuums = row.Bool(0, 2);
  int column = 3;
  for (std::int64_t* number :
       {&found.standbys, &found.connections, &found.max_connections, &found.transaction_id_age,
        &found.oldest_transaction_seconds, &found.inactive_slots, &found.database_bytes}) {
    *number = row.Int64(0, column++);
  }
  return absl::OkStatus();
}

absl::Status InspectSchema(const Connection& connection, pqxx::nontransaction& work,
                           Inspection& found) {
  const absl::StatusOr<std::optional<std::string>> located = FindSchema(connection, work);
  found.path_fit = located.status();
  RETURN_IF_ERROR(found.path_fit);
  const std::optional<std::string>& schema = *located;
  if (!schema) {
    return NoStoreError();
  }
  found.other_roles = FindOtherRoles(work, *schema);
  found.row_security = FindRowSecurity(work, *schema);
  for (const auto& [rights, table] : kRights) {
    for (const auto& row : Exec(work, kMissingRightsSql, *schema, table, rights)) {
      found.missing_rights.push_back(row[0].as<std::string>());
    }
  }
  for (const char* routine : kRoutines) {
    if (!Exec(work, kForbiddenRoutineSql, *schema, routine).empty()) {
      found.missing_rights.push_back(std::string("execute on ") + routine);
    }
  }
  if (!found.row_security.empty()) {
    return absl::FailedPreconditionError(found.row_security[0].what);
  }
  ASSIGN_OR_RETURN(const std::vector<AppliedMigration> applied, ReadApplied(work, *schema));
  RETURN_IF_ERROR(CheckApplied(EmbeddedMigrations(), applied));
  if (applied.size() == EmbeddedMigrations().size()) {
    for (const Routine& routine :
         FindAlteredRoutines(work, *schema, EmbeddedMigrations().back().routines)) {
      found.altered_routines.push_back(routine.name);
    }
    found.lost_constraints = FindLostConstraints(work, *schema);
  }
  const std::string in = work.quote_name(*schema);
  found.can_edit_journal = Exec(work, "select pg_catalog.has_table_privilege($1::text, 'update')",
                                in + ".halo_journal")[0][0]
                               .as<bool>();
  if (found.missing_rights.empty() && !work.exec(RecentReplicasSql(in, 10)).empty()) {
    // A stopped replica's row stays for a while. A live one writes one twice a second.
    Pause(std::chrono::seconds(2));
    for (const auto& row : work.exec(RecentReplicasSql(in, 2))) {
      found.replicas.push_back(row[0].as<std::string>());
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Inspection> Inspect(const Options& options) {
  ASSIGN_OR_RETURN(const auto servers, FindCurrentServers(options));
  absl::StatusOr<Inspection> best = absl::UnavailableError("the URL names no server");
  for (const ServerParams& server : servers) {
    const auto connection = Connection::Connect(server, Deadline::After(std::chrono::seconds(5)),
                                                std::make_shared<Stats>());
    Inspection found;
    const absl::Status status =
        connection.ok() ? InspectServer(**connection, found) : connection.status();
    if (!status.ok()) {
      best = best.ok() ? best : status;
      continue;
    }
    (*connection)->silence_limits().patience = options.request_timeout;
    found.schema_fit = (*connection)->WithPqxx([&](pqxx::nontransaction& work) {
      return InspectSchema(**connection, work, found);
    });
    if (found.takes_writes) {
      return found;
    }
    best = found;
  }
  return best;
}

absl::StatusOr<Catalogue> ReadCatalogue(Options options, std::shared_ptr<Stats> stats) {
  options.stats = std::move(stats);
  ASSIGN_OR_RETURN(std::vector<ServerParams> servers,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  const Connector connector(std::move(servers), options.pooler, options, options.read_url);
  Catalogue catalogue;
  const auto read = [&catalogue](const Connection& connection,
                                 pqxx::nontransaction& work) -> absl::Status {
    ASSIGN_OR_RETURN(const std::optional<std::string> schema, FindSchema(connection, work));
    if (schema) {
      catalogue = ListStreams(work, *schema, Access::kServing);
    }
    return absl::OkStatus();
  };
  const auto prepare = [&read](Connection& connection) {
    return connection.WithPqxx([&](pqxx::nontransaction& work) { return read(connection, work); });
  };
  RETURN_IF_ERROR(connector.ConnectPatiently(options, prepare).status());
  return catalogue;
}

}  // namespace engine::postgres::inline libhalo
