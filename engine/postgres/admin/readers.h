// Gives a role the reading of some streams, and finds out what the session's role may read.
//
// One thread, in a transaction; every call blocks, and sends simple queries only.

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/postgres/client/pqxx_shim.h"
#include "engine/postgres/sql/statements.h"
#include "engine/record.h"

namespace engine::postgres::inline libhalo {

struct ReadingGrant {
  std::string role;
  std::vector<std::string> streams;  // They replace the role's earlier ones.
};

// Works and fails as GrantReading (migrate.h). REQUIRES: `schema` is in the search path.
absl::Status SetReadingGrant(pqxx::transaction_base& work, const std::string& schema,
                             const ReadingGrant& grant);

// Fails with kPermissionDenied if the role can read no stream.
absl::StatusOr<Access> FindAccess(pqxx::transaction_base& work, const std::string& schema);

// Returns the numbers and names of the streams of which the role can read every row.
Catalogue ListStreams(pqxx::transaction_base& work, const std::string& schema, Access access);

}  // namespace engine::postgres::inline libhalo
