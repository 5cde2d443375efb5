// A restored or emptied database can lack streams that Open has registered.

#pragma once

#include <absl/status/status.h>

#include "engine/postgres/client/connection.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// An empty stream takes another name once no process that declares it has sent a heartbeat for this
// long. Some time before that, a silent process stops trusting the names that it has checked.
inline constexpr Duration kSilenceBeforeRenaming = std::chrono::seconds(10);
inline constexpr Duration kLifetimeOfCheckedNames = std::chrono::seconds(8);

// Registers the missing streams on a new connection. Blocks at most until the deadline. Fails with
// kFailedPrecondition if a stream has another name or number there, with kUnavailable while a
// restore is still filling the table, and as a write does.
absl::Status RegisterMissingStreams(Connection& connection, const Statements& statements,
                                    const Catalogue& catalogue, Deadline deadline);

}  // namespace engine::postgres::inline libhalo
