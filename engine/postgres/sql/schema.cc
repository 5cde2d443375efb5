#include "engine/postgres/sql/schema.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/client/sqlstate.h"

namespace engine::postgres::inline libhalo {
namespace {

// Schemas that have all of our tables, those of the search path first and in its order.
constexpr char kFindSchemasSql[] =
    "select n.nspname, pg_catalog.array_position(%s, n.nspname)"
    " from pg_catalog.pg_namespace n"
    " where (select count(*) from pg_catalog.pg_class c where c.relnamespace = n.oid"
    "  and c.relkind = 'r'"
    "  and c.relname in ('halo_journal', 'halo_streams', 'halo_schema_migrations')) = 3"
    " and not pg_catalog.pg_is_other_temp_schema(n.oid)"
    " order by 2 nulls last, 1";

constexpr char kFirstUsableSchemaSql[] =
    "select n.nspname from pg_catalog.pg_namespace n where n.nspname = any(%1$s)"
    " and pg_catalog.has_schema_privilege(n.oid, 'usage')"
    " order by pg_catalog.array_position(%1$s, n.nspname) limit 1";

// Only Halos' own server has this table.
constexpr char kFindHalosSql[] =
    "select 1 from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace"
    " where c.relname = 'halo_audit_head' and n.nspname = any(%s)";

// It takes an array of texts.
constexpr char kNamedPathSql[] =
    "pg_catalog.array_replace(%s::pg_catalog.text[]::pg_catalog.name[], '$user', current_user)";

// Returns an expression for the search path, as an array of names.
std::string SearchPathSql(const Connection& connection, pqxx::transaction_base& work) {
  if (!connection.search_path().has_value()) {
    return "pg_catalog.current_schemas(false)";
  }
  std::string items;
  for (const std::string& schema : *connection.search_path()) {
    items += (items.empty() ? "" : ", ") + work.quote(schema);
  }
  return absl::StrFormat(kNamedPathSql, "array[" + items + "]");
}

struct SchemasWithTables {
  std::optional<std::string> first_in_path;
  std::vector<std::string> all;
};

SchemasWithTables ReadSchemas(const Connection& connection, pqxx::transaction_base& work) {
  SchemasWithTables schemas;
  for (const auto& row :
       work.exec(absl::StrFormat(kFindSchemasSql, SearchPathSql(connection, work)))) {
    schemas.all.push_back(row[0].as<std::string>());
    if (!row[1].is_null()) {
      schemas.first_in_path = schemas.all.front();
    }
  }
  return schemas;
}

std::string ListOfSchemas(const std::vector<std::string>& schemas) {
  std::string list;
  for (const std::string& schema : schemas) {
    list += absl::StrFormat("%s\"%s\"", list.empty() ? "" : ", ", schema);
  }
  return list;
}

std::string SearchPathText(const Connection& connection, pqxx::transaction_base& work) {
  return connection.search_path().has_value()
             ? ListOfSchemas(*connection.search_path())
             : work.exec("show search_path")[0][0].as<std::string>();
}

absl::Status MissingMigrationError(const Migration& missing) {
  return WithReason(
      Reason::kUnmigrated,
      absl::FailedPreconditionError(absl::StrFormat(
          "the database schema is behind: %s is missing; run %s as the owner of the tables",
          missing.name, CuresOfProgram().migrate)));
}

}  // namespace

absl::StatusOr<std::optional<std::string>> FindSchema(const Connection& connection,
                                                      pqxx::transaction_base& work) {
  const SchemasWithTables found = ReadSchemas(connection, work);
  if (found.all.empty() &&
      !work.exec(absl::StrFormat(kFindHalosSql, SearchPathSql(connection, work))).empty()) {
    return HalosTablesError();
  }
  if (found.first_in_path.has_value() || found.all.empty()) {
    return found.first_in_path;
  }
  if (GUARD("postgres.search-path", false)) {
    return std::optional(found.all.front());
  }
  const bool is_named = connection.search_path().has_value();
  return absl::FailedPreconditionError(absl::StrFormat(
      "%s has the search path %s, but Halo's tables are in %s; %s to use its store, or run %s with "
      "this URL to make another",
      is_named ? "the database URL or PGOPTIONS" : "the role", SearchPathText(connection, work),
      ListOfSchemas(found.all),
      is_named ? "name that schema"
               : "name that schema in the database URL with options=-csearch_path%3DSCHEMA",
      CuresOfProgram().new_store));
}

absl::Status HalosTablesError() {
  return absl::FailedPreconditionError(
      "the database has the tables of Halos' own server, and Halo cannot share it; fill a new one "
      "with `halo-server import --from-halos-url-file`");
}

absl::Status NoStoreError() {
  return absl::FailedPreconditionError(
      absl::StrFormat("the database has no store; check the URL or restore a backup, or for a "
                      "first installation run %s",
                      CuresOfProgram().new_store));
}

absl::StatusOr<std::string> SchemaForNewStore(const Connection& connection,
                                              pqxx::transaction_base& work) {
  const pqxx::result usable =
      work.exec(absl::StrFormat(kFirstUsableSchemaSql, SearchPathSql(connection, work)));
  if (usable.empty()) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the search path (%s) has no schema for Halo's tables; create one, or grant the role USAGE "
        "and CREATE on it",
        SearchPathText(connection, work)));
  }
  return usable[0][0].as<std::string>();
}

absl::Status CheckSearchPath(Connection& connection, const std::string& schema, Deadline deadline) {
  const std::optional<std::vector<std::string>>& path = connection.search_path();
  if (!path.has_value()) {
    return absl::OkStatus();
  }
  const Statement is_in_path{
      "", "select $1::pg_catalog.text = any(" + absl::StrFormat(kNamedPathSql, "$2") + ")"};
  const RunOutcome outcome =
      connection.Run({{is_in_path, Params().Text(schema).Array(TextArray(*path))}}, deadline);
  RETURN_IF_ERROR(outcome.status);
  if (outcome.results[0].Bool(0, 0)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrFormat("a database URL or PGOPTIONS has the search path %s, but this process uses "
                      "the store in \"%s\"",
                      ListOfSchemas(*path), schema));
}

absl::Status HiddenMigrationsError() {
  return absl::FailedPreconditionError(absl::StrFormat(
      "row-level security hides the rows of halo_schema_migrations from this role; %s",
      kRowSecurityCure));
}

absl::StatusOr<std::vector<AppliedMigration>> ReadApplied(pqxx::transaction_base& work,
                                                          const std::string& schema) {
  const std::string table = work.quote_name(schema) + ".halo_schema_migrations";
  std::vector<AppliedMigration> applied;
  for (const auto& row :
       work.exec("select version, name, min_binary_schema from " + table + " order by version")) {
    applied.push_back({row[0].as<int>(), row[1].as<std::string>(), row[2].as<int>()});
  }
  if (applied.empty() &&
      work.exec("select pg_catalog.row_security_active(" + work.quote(table) + ")")[0][0]
          .as<bool>()) {
    return HiddenMigrationsError();
  }
  return applied;
}

absl::Status CheckApplied(const std::vector<Migration>& known,
                          const std::vector<AppliedMigration>& applied) {
  const int known_schema = static_cast<int>(known.size());
  for (const Migration& migration : known) {
    const auto found = std::ranges::find(applied, migration.version, &AppliedMigration::version);
    if (found == applied.end()) {
      return MissingMigrationError(migration);
    }
    if (found->name != migration.name) {
      return absl::FailedPreconditionError(
          absl::StrFormat("migration %d of the database is %s, here it is %s", migration.version,
                          found->name, migration.name));
    }
  }
  for (const AppliedMigration& migration : applied) {
    if (migration.version > known_schema && migration.min_binary_schema > known_schema) {
      return absl::FailedPreconditionError(absl::StrFormat(
          "the database schema is ahead: %s needs a binary of schema %d, this one knows %d",
          migration.name, migration.min_binary_schema, known_schema));
    }
  }
  return absl::OkStatus();
}

std::vector<AppliedMigration> AppliedIn(const Result& rows) {
  std::vector<AppliedMigration> applied;
  applied.reserve(static_cast<std::size_t>(rows.rows()));
  for (int row = 0; row < rows.rows(); ++row) {
    applied.push_back({rows.Int32(row, 0), std::string(rows.Bytes(row, 1)), rows.Int32(row, 2)});
  }
  return applied;
}

absl::Status InsertCatalogue(pqxx::transaction_base& work, const std::string& schema,
                             const Catalogue& catalogue) {
  const std::string table = work.quote_name(schema) + ".halo_streams";
  for (const StreamSpec& spec : catalogue) {
    const int id = static_cast<int>(spec.id);
    const auto find = [&] {
      return work.exec(
          absl::StrFormat("select stream_id, name from %s where stream_id = %d or name = %s", table,
                          id, work.quote(spec.name)));
    };
    pqxx::result found = find();
    if (found.empty()) {
      // Another replica may do the same; whoever is second finds the row.
      work.exec(
          absl::StrFormat("insert into %s (stream_id, name) values (%d, %s) on conflict do nothing",
                          table, id, work.quote(spec.name)));
      found = find();
    }
    if (found.empty()) {
      return absl::FailedPreconditionError(
          absl::StrFormat("stream %s cannot be inserted into halo_streams", spec.name));
    }
    if (found.size() != 1 || found[0][0].as<int>() != id ||
        found[0][1].as<std::string>() != spec.name) {
      return absl::FailedPreconditionError(
          absl::StrFormat("stream %s is number %d here, but the database has %s as number %d",
                          spec.name, id, found[0][1].as<std::string>(), found[0][0].as<int>()));
    }
  }
  return absl::OkStatus();
}

}  // namespace engine::postgres::inline libhalo
