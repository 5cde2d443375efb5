// Finds the tables that lack a constraint or an index of the migrations. A restore adds those last,
// and leaves one out if a running process has inserted a row that violates it.
//
// One thread, on a connection. It blocks, and changes nothing.

#pragma once

#include <string>
#include <vector>

#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/client/pqxx_shim.h"

namespace engine::postgres::inline libhalo {

// Returns one concern for each such table, with the statements that repair it, and one for each
// table that is missing. REQUIRES: the schema has just the migrations of this binary.
std::vector<Concern> FindLostConstraints(pqxx::transaction_base& work, const std::string& schema);

}  // namespace engine::postgres::inline libhalo
