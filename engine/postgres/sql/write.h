// WriteOn runs statements that change rows outside the journal, as one short transaction.
//
// One thread, on a connection. Blocks at most until the deadline.

#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "engine/postgres/client/connection.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

inline constexpr Duration kRollBackTime = std::chrono::seconds(1);

// Begin, our settings, `steps`, commit, in one round trip; the results of `steps`. No statement of
// it waits for a lock longer than `lock_timeout`.
//
// Fails as the server or the connection does, and with kUnavailable when the commit is not known
// to be safe on as many servers as the database wants, or as CheckStillSynchronous does. Whether
// the steps took effect is not known then, except after a clean error of the server. The connection
// is closed when it is not sound.
absl::StatusOr<std::vector<Result>> WriteOn(Connection& connection, const Statements& statements,
                                            const std::vector<Step>& steps, Duration lock_timeout,
                                            Deadline deadline);

// Fails unless `commit`, the answer to COMMIT, says that it is durable.
absl::Status CheckCommit(Connection& connection, const Result& commit);

// Ends a failed transaction. If that takes more than a second, it closes the connection instead.
void RollBackOn(Connection& connection, const Statements& statements);

}  // namespace engine::postgres::inline libhalo
