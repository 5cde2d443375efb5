// The right and the settings that a call of the database's routines needs.

#pragma once

#include <cstdint>

#include "engine/postgres/client/connection.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// CheckMayCallRoutines takes the result of this step. It fails with kPermissionDenied and the cure
// if the role may not execute one of the routines, or read the marks as they do. It fails with
// kFailedPrecondition and the cure if one has settings of its own, or runs as its owner.
Step FindForbiddenRoutines(const Statements& statements);
absl::Status CheckMayCallRoutines(const Result& forbidden);

// Adds the names and values of the settings. A direct session has all but `lock_ms` already.
void AddRoutineSettings(const Connection& connection, const Statements& statements,
                        std::int64_t lock_ms, Params& params);

}  // namespace engine::postgres::inline libhalo
