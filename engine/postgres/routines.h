// The database's routines: whether a connection can use them, and the settings that they take.

#pragma once

#include <absl/status/statusor.h>

#include "engine/postgres/connection.h"
#include "engine/postgres/statements.h"

namespace engine::inline halo::postgres {

// Tells the connection which routines it can use. If there are none, it returns kFailedPrecondition
// with the cause and its remedy. Blocks, and fails as the connection does.
absl::Status DetectRoutines(Connection& connection, const Statements& statements,
                            Deadline deadline);

// Adds the names and values of the settings. A direct session has all but `lock_ms` already.
void AddRoutineSettings(const Connection& connection, const Statements& statements,
                        std::int64_t lock_ms, Params& params);

}  // namespace engine::inline halo::postgres
