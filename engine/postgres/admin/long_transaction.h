// LongTransaction runs an import or an export on a connection of its own. ReadJournal has no limit
// of time while rows arrive, and each other statement has ten minutes. A frozen server ends a call
// sooner (client/silence.h). One thread; calls block. Destruction rolls it back.

#pragma once

#include "engine/backend/load.h"
#include "engine/postgres/sql/rows.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

inline constexpr Duration kLongStatementTime = std::chrono::minutes(10);

// Reads the URL anew, and connects to the server of ServerPicker::PickEvenStandby, even to an old
// version. It refuses a standby if the caller `writes`.
absl::StatusOr<std::unique_ptr<Connection>> ConnectForTool(const Options& options,
                                                           bool writes = false);

class LongTransaction {
 public:
  explicit LongTransaction(std::unique_ptr<Connection> connection);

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
