// Looks at a database, even one that a server would refuse. It writes nothing.

#pragma once

#include <optional>

#include "engine/postgres/options.h"
#include "engine/record.h"

namespace engine::postgres::inline libhalo {

// Something that an administrator should change, and how.
struct Concern {
  std::string what;
  std::string cure;
};

struct Inspection {
  std::string server;       // It is `role@database`.
  std::string version;      // For example `15.4`.
  std::string certificate;  // It is the server's, in PEM, or empty without TLS.
  // They say why a server would refuse this Postgres, the search path, and the tables' schema.
  absl::Status server_fit;
  absl::Status path_fit;
  absl::Status schema_fit;

  bool takes_writes = false;
  bool is_durable = false;  // A crash of its machine loses no commit.
  bool is_synchronous = false;
  bool vacuums = false;
  std::int64_t standbys = 0;
  std::int64_t connections = 0;
  std::int64_t max_connections = 0;
  std::int64_t transaction_id_age = 0;
  std::int64_t oldest_transaction_seconds = 0;
  std::int64_t inactive_slots = 0;
  std::int64_t database_bytes = 0;
  Duration clock_ahead = {};  // It compares the database's clock with this machine's.
  std::vector<Concern> logged_parameters;

  // These are known if there are tables.
  std::vector<Concern> other_roles;
  std::vector<Concern> row_security;  // With one of these, the schema is not looked at.

  // The rest is known only if the schema fits.
  std::vector<std::string> missing_rights;  // For example `insert on halo_journal`.
  bool can_edit_journal = false;
  std::vector<std::string> replicas;  // They sent a heartbeat in the last ten seconds.
  // These two stay empty for a newer schema, which may have changed them.
  std::vector<std::string> altered_routines;
  std::vector<Concern> lost_constraints;
};

// Blocks. Fails if it cannot connect.
absl::StatusOr<Inspection> Inspect(const Options& options);

// Returns the numbers and names of the stored streams, or none before the first migration. It
// connects as Open does, but counts that in `stats` instead of `options.stats`.
absl::StatusOr<Catalogue> ReadCatalogue(Options options,
                                        std::shared_ptr<Stats> stats = std::make_shared<Stats>());

}  // namespace engine::postgres::inline libhalo
