// The statements of the roles that can only read.

#pragma once

#include <string>

#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// The database refuses those of the statements that need more than `access` has. Never blocks.
Statements StatementsFor(const std::string& schema, Access access);

}  // namespace engine::postgres::inline libhalo
