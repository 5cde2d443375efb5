// Which schema our tables are in, and whether this binary can work with what is there.
//
// One thread, on a connection; every call blocks on the database.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/postgres/client/connection.h"
#include "engine/postgres/client/pqxx_shim.h"
#include "engine/postgres/sql/migration_file.h"

namespace engine::postgres::inline libhalo {

// The functions that take `work` send simple queries only, for the reason that migrate.cc gives.
// Their search path is that of the connection's URL, or else that of the session.

// Returns the first schema of the search path that has all of our tables, or nothing if no schema
// of the database has them. Fails with kFailedPrecondition if they are only outside the path, or
// if the path has the tables of Halos' server instead.
absl::StatusOr<std::optional<std::string>> FindSchema(const Connection& connection,
                                                      pqxx::transaction_base& work);

// The error for a database that needs an import.
absl::Status HalosTablesError();

// The error for a database without Halo's tables, which may be new or may have lost them.
absl::Status NoStoreError();

// Returns the first schema of the search path that the role may use, whatever the later ones have.
// Fails with kFailedPrecondition if there is none.
absl::StatusOr<std::string> SchemaForNewStore(const Connection& connection,
                                              pqxx::transaction_base& work);

// Fails with kFailedPrecondition if the connection's URL names a search path without `schema`.
absl::Status CheckSearchPath(Connection& connection, const std::string& schema, Deadline deadline);

// A row of halo_schema_migrations.
struct AppliedMigration {
  int version = 0;
  std::string name;
  int min_binary_schema = 0;
};

// Returns the kFailedPrecondition for a table of migrations that row-level security shows as empty.
absl::Status HiddenMigrationsError();

// Fails with HiddenMigrationsError.
absl::StatusOr<std::vector<AppliedMigration>> ReadApplied(pqxx::transaction_base& work,
                                                          const std::string& schema);

// Whether a binary that knows `known` can work with what was applied: all of `known` was, and
// whatever is newer accepts it. Fails with kFailedPrecondition.
absl::Status CheckApplied(const std::vector<Migration>& known,
                          const std::vector<AppliedMigration>& applied);

// Takes the result of Statements::applied.
std::vector<AppliedMigration> AppliedIn(const Result& rows);

// Inserts the streams that the store lacks. Fails with kFailedPrecondition when a stream has
// another name or number there.
absl::Status InsertCatalogue(pqxx::transaction_base& work, const std::string& schema,
                             const Catalogue& catalogue);

}  // namespace engine::postgres::inline libhalo
