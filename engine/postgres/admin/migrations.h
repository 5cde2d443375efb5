// The forms of Migrate (engine/postgres/migrate.h) that only the server and the tests use.

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/postgres/migrate.h"
#include "engine/postgres/sql/migration_file.h"

namespace engine::postgres::inline libhalo {

// How migrations share a database with those who use it.
struct MigrationLimits {
  // In all: for other runners, for tables that are in use, for a database that went away.
  Duration patience = std::chrono::minutes(5);
  // How long DDL queues for a table before it makes way and tries again later: everybody who
  // comes after it, to read or to write, queues behind it for as long.
  Duration lock = std::chrono::milliseconds(250);
  // How long one statement may run, and keep everybody out of its table.
  Duration statement = std::chrono::seconds(10);
};

// As Migrate or MigrateNewStore, and it also tells the store's schema. Without `is_new_store` it
// makes no store, and fails with kFailedPrecondition if there is none.
struct MigratedStore {
  std::string schema;
  std::vector<std::string> applied;
};
absl::StatusOr<MigratedStore> MigrateStore(const Options& options, const std::string& grant_to,
                                           bool is_new_store);

// As Migrate, with migrations of the caller's choice. REQUIRES: ParseMigrations made them.
absl::StatusOr<std::vector<std::string>> MigrateTo(const std::vector<Migration>& migrations,
                                                   const Options& options,
                                                   const std::string& grant_to,
                                                   const MigrationLimits& limits = {});

}  // namespace engine::postgres::inline libhalo
