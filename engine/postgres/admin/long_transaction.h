// LongTransaction runs an import or an export on a connection of its own. ReadJournal has no limit
// of time, and each other statement has ten minutes. One thread; calls block. Destruction rolls it
// back.

#pragma once

#include "engine/backend/load.h"
#include "engine/postgres/sql/rows.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

inline constexpr Duration kLongStatementTime = std::chrono::minutes(10);

// Connects to the first server of the URL that answers and is no former primary, even to a standby
// or an old version.
absl::StatusOr<std::unique_ptr<Connection>> ConnectToFirst(const Options& options);

class LongTransaction {
 public:
  explicit LongTransaction(std::unique_ptr<Connection> connection)
      : connection_(std::move(connection)) {}

  Connection& connection() { return *connection_; }

  // Runs `begin`, takes `locks` before the snapshot, and lifts the role's timeouts.
  absl::Status Begin(const Statement& begin, const std::vector<Statement>& locks = {});
  absl::StatusOr<Result> Run(const Statement& statement, Params params = {});
  absl::StatusOr<AllTails> ReadTails(const Statements& statements, const Catalogue& catalogue);
  absl::Status ReadJournal(const Statements& statements, const Catalogue& catalogue,
                           LoadSink& sink);
  absl::Status Commit();

 private:
  const std::unique_ptr<Connection> connection_;
};

}  // namespace engine::postgres::inline libhalo
