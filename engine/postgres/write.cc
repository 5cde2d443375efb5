#include "engine/postgres/write.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/nested_limits.h"
#include "engine/postgres/server_facts.h"

namespace engine::postgres {
namespace {

constexpr std::size_t kStepsBefore = 2;

}  // namespace

absl::Status CheckCommit(Connection& connection, const Result& commit) {
  if (commit.tag() != "COMMIT") {
    return absl::AbortedError(
        absl::StrFormat("the database answered COMMIT with %s", std::string(commit.tag())));
  }
  // Waiting for a synchronous standby was cut short: a failover may take it back.
  if (!GUARD("postgres.write-sync-warning", commit.warnings().empty())) {
    connection.Close();
    return absl::UnavailableError("the commit outcome is unknown: " + commit.warnings().front());
  }
  return absl::OkStatus();
}

void RollBackOn(Connection& connection, const Statements& statements) {
  if (!connection.broken() &&
      !connection.Run({{statements.rollback, {}}}, Deadline::After(kRollBackTime)).status.ok()) {
    connection.Close();
  }
}

absl::StatusOr<std::vector<Result>> WriteOn(Connection& connection, const Statements& statements,
                                            std::vector<Step> steps, Duration lock_timeout,
                                            Deadline deadline) {
  Limits limits = LimitsFor(deadline);
  limits.lock_ms =
      std::clamp<std::int64_t>(lock_timeout / std::chrono::milliseconds(1), 1, limits.lock_ms);
  std::vector<Step> all = {{statements.begin, {}}, statements.Settings(connection, limits)};
  for (Step& step : steps) {
    all.push_back({step.statement, std::move(step.params)});
  }
  all.push_back({statements.commit, {}});
  RunOutcome outcome = connection.Run(all, deadline);
  if (!outcome.status.ok()) {
    RollBackOn(connection, statements);
    return outcome.status;
  }
  RETURN_IF_ERROR(CheckStillSynchronous(connection, outcome.results[1]));
  RETURN_IF_ERROR(CheckCommit(connection, outcome.results.back()));
  outcome.results.pop_back();
  outcome.results.erase(outcome.results.begin(), outcome.results.begin() + kStepsBefore);
  return std::move(outcome.results);
}

}  // namespace engine::postgres
