// Asks a server which incarnation it is, and lets Lives (lives.h) decide about it.
//
// One thread, on a connection. Calls block at most until the deadline.

#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "engine/postgres/client/connection.h"
#include "engine/postgres/pool/lives.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// Where an answer comes from.
struct Source {
  Connection& connection;
  const Statements& statements;
  Lives& lives;
  Deadline deadline;
};

// For a new connection. Fails as Lives::Admit and the connection do.
absl::Status AdmitServer(const Source& source);

// For an answer that came from `origin`. Behind a pooler the server can change under an open
// connection, so only there does it ask. After an error the connection is closed.
absl::Status CheckIncarnation(const Source& source, const Origin& origin);

// AskOn (ask.h) and WriteOn (write.h) for statements that do not say who answered. Both fail as
// CheckIncarnation does; the write may have happened then.
absl::StatusOr<Result> AskPresent(const Source& source, Step step);
absl::StatusOr<std::vector<Result>> WritePresent(const Source& source, std::vector<Step> steps,
                                                 Duration lock_timeout);

}  // namespace engine::postgres::inline libhalo
