// Every request here is a simple query. That is one message, so the server's idle timeout runs
// whenever the server waits for us. Between the messages of a query with parameters it does not,
// and the replicas' watchdogs may not end a session of the tables' owner.

#include "engine/postgres/migrate.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/admin/altered_routines.h"
#include "engine/postgres/admin/exposure.h"
#include "engine/postgres/admin/grants.h"
#include "engine/postgres/admin/migrations.h"
#include "engine/postgres/admin/owner.h"
#include "engine/postgres/admin/readers.h"
#include "engine/postgres/client/address.h"
#include "engine/postgres/client/sqlstate.h"
#include "engine/postgres/journal/barrier.h"
#include "engine/postgres/pool/session.h"
#include "engine/postgres/sql/schema.h"

namespace engine::postgres::inline libhalo {
namespace {

// The journal's table may not exist yet, so its oid cannot be the key: "halo" and "migr" in
// ASCII, as two 32-bit numbers.
constexpr char kMigrationLockSql[] =
    "select pg_catalog.pg_advisory_xact_lock(1751215215, 1835624306)";
// Between two attempts: a random part of it at least, so that several runners spread.
constexpr Duration kPause = std::chrono::seconds(1);

constexpr char kStatementTimeout[] = "57014";

// Returns the role, the schema, the tables' owner if that is somebody else, and whether the role
// may create in the schema.
constexpr char kMigratorSql[] = R"sql(select pg_catalog.quote_ident(current_user),
  pg_catalog.quote_ident(n.nspname),
  (select c.relowner::pg_catalog.regrole::text from pg_catalog.pg_class c
   where c.relnamespace = n.oid and c.relname = 'halo_schema_migrations'
     and not pg_catalog.pg_has_role(c.relowner, 'usage')),
  pg_catalog.has_schema_privilege(n.oid, 'create')
from pg_catalog.pg_namespace n where n.nspname = %s)sql";

std::string Milliseconds(Duration time) {
  return std::to_string(std::max<std::int64_t>(
      1, std::chrono::duration_cast<std::chrono::milliseconds>(time).count()));
}

void SetLocal(pqxx::transaction_base& work, const char* name, const std::string& value) {
  work.exec(
      absl::StrFormat("select pg_catalog.set_config('%s', %s, true)", name, work.quote(value)));
}

absl::StatusOr<std::string> SchemaToUse(const Connection& connection, pqxx::transaction_base& work,
                                        bool is_new_store, bool may_create) {
  if (!is_new_store) {
    ASSIGN_OR_RETURN(const std::optional<std::string> found, FindSchema(connection, work));
    if (found.has_value()) {
      return *found;
    }
  }
  if (!may_create) {
    return NoStoreError();
  }
  return SchemaForNewStore(connection, work);
}

// Returns what to do if the database denies this role a right, or nothing if it seems to have all.
std::string CureOfDenial(pqxx::transaction_base& work, const std::string& schema) {
  const pqxx::result found = work.exec(absl::StrFormat(kMigratorSql, work.quote(schema)));
  const auto text = [&found](int column) { return found[0][column].as<std::string>(); };
  if (!found[0][2].is_null()) {
    return absl::StrFormat(
        "; the role %s does not own Halo's tables, so run %s as %s, or as a member of that role",
        text(0), CuresOfProgram().grant, text(2));
  }
  return found[0][3].as<bool>()
             ? ""
             : absl::StrFormat(
                   "; the role %1$s lacks CREATE on the schema %2$s, so run `grant create "
                   "on schema %2$s to %1$s` as the schema's owner",
                   text(0), text(1));
}

bool HasTable(pqxx::transaction_base& work, const std::string& schema, const char* name) {
  const std::string table = work.quote_name(schema) + "." + name;
  return !work.exec("select pg_catalog.to_regclass(" + work.quote(table) + ")")[0][0].is_null();
}

// It holds until the transaction ends.
void ActAsOwner(pqxx::transaction_base& work, const std::string& schema,
                const std::string& grant_to) {
  const std::optional<std::string> owner = HasTable(work, schema, "halo_schema_migrations")
                                               ? OwnerOfStore(work, schema)
                                               : OwnerForNewStore(work, schema, grant_to);
  if (owner.has_value()) {
    SetLocal(work, "role", *owner);
  }
}

// A repeated run finds a store that the role can use already. Any other store may be somebody
// else's, which the path has reached because an earlier schema is missing.
absl::Status CheckStoreIsNew(pqxx::transaction_base& work, const std::string& schema,
                             const std::string& role) {
  const std::string lacks_right = absl::StrFormat(
      "select 1 from pg_catalog.pg_roles where rolname = %s and not "
      "pg_catalog.has_table_privilege(oid, pg_catalog.to_regclass(%s), 'insert')",
      work.quote(role), work.quote(work.quote_name(schema) + ".halo_journal"));
  if (work.exec(lacks_right).empty()) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrFormat(
      "the first usable schema of the search path, \"%s\", already has a store, which the role %s "
      "cannot use; name an empty schema first, or leave out --new-store to grant this store",
      schema, role));
}

// To try again what takes too long would only keep everybody out again.
absl::Status Apply(pqxx::transaction_base& work, const Migration& migration) {
  try {
    work.exec(migration.sql);
    return absl::OkStatus();
  } catch (const pqxx::sql_error& error) {
    if (error.sqlstate() != kStatementTimeout) {
      throw;
    }
    return absl::FailedPreconditionError(
        absl::StrFormat("%s: a statement took longer than it may", migration.name));
  }
}

// Migrations 6 to 8 stop appends, and then wait for tables that a writer has read. That writer
// would wait for them in turn. Waiting for the journal's lock holds nobody up.
//
// Postgres ends an autovacuum only for a session that has waited a second, which is longer than DDL
// may queue. So the first locks wait that long, in a mode that no reader or writer needs.
void WaitForWriters(pqxx::transaction_base& work, const std::string& schema) {
  const auto timeout = work.exec("show lock_timeout")[0][0].as<std::string>();
  SetLocal(work, "lock_timeout", "2s");
  for (const char* table : {"halo_journal", "halo_idempotency", "halo_kv"}) {
    if (HasTable(work, schema, table)) {
      work.exec(absl::StrFormat("lock table %s in share update exclusive mode", table));
    }
  }
  work.exec("select pg_catalog.pg_advisory_xact_lock('halo_journal'::regclass::oid::int4, 0)");
  SetLocal(work, "lock_timeout", timeout);
}

absl::Status ApplyPending(pqxx::transaction_base& work, const std::string& schema,
                          const std::vector<Migration>& migrations,
                          std::vector<std::string>& names) {
  // Its ledger and its journal have the names of ours, with other columns.
  if (HasTable(work, schema, "halo_audit_head")) {
    return HalosTablesError();
  }
  std::vector<AppliedMigration> applied;
  if (HasTable(work, schema, "halo_schema_migrations")) {
    ASSIGN_OR_RETURN(applied, ReadApplied(work, schema));
    if (GUARD_AGAINST("postgres.migration-takes-turn", std::ssize(applied) < kBarrierSchema) &&
        applied.size() < migrations.size()) {
      WaitForWriters(work, schema);
    }
  }
  for (const Migration& migration : migrations) {
    const auto found = std::ranges::find(applied, migration.version, &AppliedMigration::version);
    if (found != applied.end()) {
      continue;
    }
    RETURN_IF_ERROR(Apply(work, migration));
    work.exec(
        absl::StrFormat("insert into %s.halo_schema_migrations (version, name, min_binary_schema) "
                        "values (%d, %s, %d)",
                        work.quote_name(schema), migration.version, work.quote(migration.name),
                        migration.min_binary_schema));
    names.push_back(migration.name);
  }
  ASSIGN_OR_RETURN(applied, ReadApplied(work, schema));
  return CheckApplied(migrations, applied);
}

struct Run {
  const std::vector<Migration>& migrations;
  const std::string& grant_to;
  const MigrationLimits& limits;
  const bool is_new_store = false;
  const bool may_create = true;
  const std::optional<ReadingGrant> reading = {};
  const Deadline deadline = Deadline::After(limits.patience);
  // An earlier attempt may have committed these migrations, perhaps on the primary alone.
  std::vector<std::string> in_doubt = {};
  std::string schema = {};
  std::string cure_of_denial = {};
  std::vector<std::string> restored_routines = {};
};

// After a migration it installs all routines, and otherwise those that somebody has altered.
absl::Status InstallRoutines(pqxx::transaction_base& work, Run& run, bool has_migrated) {
  run.restored_routines.clear();
  ASSIGN_OR_RETURN(const auto applied, ReadApplied(work, run.schema));
  if (GUARD_AGAINST("postgres.newer-routines", applied.size() > run.migrations.size())) {
    return absl::OkStatus();
  }
  const std::vector<Routine>& all = run.migrations.back().routines;
  for (const Routine& routine : has_migrated ? all : FindAlteredRoutines(work, run.schema, all)) {
    if (has_migrated) {
      work.exec(routine.sql);
    } else if (run.cure_of_denial.empty()) {
      work.exec(routine.sql);
      run.restored_routines.push_back(routine.name);
    } else {
      // A program that migrates at its start needs no owner's rights while nothing is pending.
      Log(Severity::kWarning,
          "cannot restore the altered routine " + routine.name + run.cure_of_denial);
    }
  }
  return absl::OkStatus();
}

absl::Status CommitMigrations(Connection& connection, pqxx::transaction_base& work, Run& run,
                              std::vector<std::string>& names) {
  if (names.empty()) {
    names = run.in_doubt;
  }
  run.in_doubt = names;
  if (!GUARD("postgres.migration-awaits-standby", names.empty())) {
    work.exec("select 1 from halo_schema_migrations limit 1 for key share");
  }
  connection.TakeWarnings();
  work.exec("commit");
  const std::vector<std::string> warnings = connection.TakeWarnings();
  return warnings.empty() ? absl::OkStatus()
                          : absl::UnavailableError("the commit outcome is unknown: " + warnings[0]);
}

absl::Status RunAll(Connection& connection, pqxx::transaction_base& work, Run& run,
                    std::vector<std::string>& names) {
  work.exec("begin isolation level read committed");
  work.exec("select " + NoTransactionTimeoutSql("true"));
  work.exec(StallLimitSql());
  SetLocal(work, "statement_timeout", "0");
  SetLocal(work, "client_min_messages", "warning");
  SetLocal(work, "lock_timeout", Milliseconds(run.deadline.Remaining()));
  if (!connection.role().empty()) {
    SetLocal(work, "role", connection.role());  // A pooler may have dropped it.
  }
  work.exec(kMigrationLockSql);
  const Duration lock =
      GUARD("postgres.ddl-makes-way", false) ? run.limits.patience : run.limits.lock;
  SetLocal(work, "lock_timeout", Milliseconds(lock));
  SetLocal(work, "statement_timeout", Milliseconds(run.limits.statement));
  ASSIGN_OR_RETURN(run.schema, SchemaToUse(connection, work, run.is_new_store, run.may_create));
  if (run.is_new_store) {
    RETURN_IF_ERROR(CheckStoreIsNew(work, run.schema, run.grant_to));
  }
  if (connection.role().empty()) {
    ActAsOwner(work, run.schema, run.grant_to);
  }
  run.cure_of_denial = CureOfDenial(work, run.schema);
  SetLocal(work, "search_path", work.quote_name(run.schema) + ", pg_temp");
  const ObjectNames before = ListObjects(work, run.schema);
  RETURN_IF_ERROR(ApplyPending(work, run.schema, run.migrations, names));
  RETURN_IF_ERROR(InstallRoutines(work, run, !names.empty()));
  if (!names.empty() || !run.restored_routines.empty()) {
    ResetRightsOfNewObjects(work, run.schema, before);
  }
  if (run.is_new_store && names.size() == run.migrations.size()) {
    work.exec(Statements(run.schema).record_location.sql);
  }
  if (!run.grant_to.empty()) {
    RETURN_IF_ERROR(GrantToServer(work, run.schema, run.grant_to));
  }
  if (run.reading.has_value()) {
    RETURN_IF_ERROR(SetReadingGrant(work, run.schema, *run.reading));
  }
  return CommitMigrations(connection, work, run, names);
}

// A role that may not read the catalogues can still migrate, so a failure does not count.
void WarnOfAccess(Connection& connection, const Run& run) {
  const auto warn = [&](pqxx::nontransaction& work) {
    WarnOf(FindOtherRoles(work, run.schema, run.grant_to));
    WarnOf(FindRowSecurity(work, run.schema, run.grant_to));
    return absl::OkStatus();
  };
  connection.WithPqxx(warn).IgnoreError();
}

// A COMMIT whose answer was lost is tried again too: what was applied is not pending then.
bool IsWorthAnotherTry(const absl::Status& status) {
  return absl::IsDeadlineExceeded(status) || absl::IsAborted(status) || absl::IsUnavailable(status);
}

absl::StatusOr<MigratedStore> RunPatiently(Run run, const Options& given) {
  Options options = given;
  if (options.stats == nullptr) {
    options.stats = std::make_shared<Stats>();
  }
  ASSIGN_OR_RETURN(std::vector<ServerParams> servers,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  const Connector connector(std::move(servers), options.pooler, options, options.read_url);
  for (;;) {
    ASSIGN_OR_RETURN(const std::unique_ptr<Connection> connection,
                     connector.ConnectPatiently(options));
    std::vector<std::string> names;
    absl::Status status = connection->WithPqxx(
        [&](pqxx::nontransaction& work) { return RunAll(*connection, work, run, names); });
    if (status.ok()) {
      WarnOfAccess(*connection, run);
      for (const std::string& routine : run.restored_routines) {
        Log(Severity::kWarning, "restored a routine that was altered", {{"routine", routine}});
      }
      return MigratedStore{run.schema, names};
    }
    if (ReasonOf(status) == Reason::kReadOnly) {
      return status;  // A freeze outlasts our patience, and the operator has to hear of it.
    }
    if (ReasonOf(status) == Reason::kForbidden) {
      return WithReasonOf(status, absl::PermissionDeniedError(MessageOf(WithoutAdvice(status)) +
                                                              run.cure_of_denial));
    }
    if (!IsWorthAnotherTry(status) || run.deadline.HasPassed()) {
      return status;
    }
    Log(Severity::kInfo, "migrations backed off and will retry soon",
        {{"error", MessageOf(status)}});
    const auto part = SystemRandom().Below(static_cast<std::uint64_t>(kPause.count()) / 2);
    Pause(kPause / 2 + Duration(static_cast<std::int64_t>(part)));
  }
}

}  // namespace

absl::StatusOr<std::vector<std::string>> MigrateTo(const std::vector<Migration>& migrations,
                                                   const Options& options,
                                                   const std::string& grant_to,
                                                   const MigrationLimits& limits) {
  ASSIGN_OR_RETURN(const auto store, RunPatiently({migrations, grant_to, limits}, options));
  return store.applied;
}

absl::StatusOr<MigratedStore> MigrateStore(const Options& options, const std::string& grant_to,
                                           bool is_new_store) {
  const MigrationLimits limits{.patience = options.migration_patience};
  return RunPatiently({EmbeddedMigrations(), grant_to, limits, is_new_store, is_new_store},
                      options);
}

absl::StatusOr<std::vector<std::string>> MigrateNewStore(const Options& options,
                                                         const std::string& grant_to) {
  ASSIGN_OR_RETURN(const auto store, MigrateStore(options, grant_to, /*is_new_store=*/true));
  return store.applied;
}

absl::Status GrantReading(const Options& options, const std::string& role,
                          const std::vector<std::string>& streams) {
  const MigrationLimits limits{.patience = options.migration_patience};
  return RunPatiently({EmbeddedMigrations(), "", limits, /*is_new_store=*/false,
                       /*may_create=*/false, ReadingGrant{role, streams}},
                      options)
      .status();
}

absl::StatusOr<std::vector<std::string>> Migrate(const Options& options,
                                                 const std::string& grant_to) {
  return MigrateTo(EmbeddedMigrations(), options, grant_to,
                   {.patience = options.migration_patience});
}

}  // namespace engine::postgres::inline libhalo
