// Compares the database's routines with the files of migrations/routines/.
//
// One thread, on a connection. It blocks, and sends one simple query.

#pragma once

#include <string>
#include <vector>

#include "engine/postgres/client/pqxx_shim.h"
#include "engine/postgres/sql/migration_file.h"

namespace engine::postgres::inline libhalo {

// Returns those of `routines` that the schema lacks, or has with another body or other attributes.
std::vector<Routine> FindAlteredRoutines(pqxx::transaction_base& work, const std::string& schema,
                                         const std::vector<Routine>& routines);

}  // namespace engine::postgres::inline libhalo
