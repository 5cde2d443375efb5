// The settings that the database's routines take.

#pragma once

#include <cstdint>

#include "engine/postgres/connection.h"
#include "engine/postgres/statements.h"

namespace engine::postgres::inline libhalo {

// Adds the names and values of the settings. A direct session has all but `lock_ms` already.
void AddRoutineSettings(const Connection& connection, const Statements& statements,
                        std::int64_t lock_ms, Params& params);

}  // namespace engine::postgres::inline libhalo
