// Runs statements that only read. Calls block at most until their deadline.

#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "engine/postgres/client/connection.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// One read-only statement: alone on a direct connection, whose session has our settings, else in
// a transaction that has them, in one round trip all the same.
absl::StatusOr<Result> AskOn(Connection& connection, const Statements& statements, Step step,
                             Deadline deadline);
// The same for several statements, which one server answers.
absl::StatusOr<std::vector<Result>> AskAllOn(Connection& connection, const Statements& statements,
                                             const std::vector<Step>& steps, Deadline deadline);

}  // namespace engine::postgres::inline libhalo
