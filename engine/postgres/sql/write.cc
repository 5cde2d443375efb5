#include "engine/postgres/sql/write.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/client/nested_limits.h"
#include "engine/postgres/client/server_facts.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr std::size_t kStepsBefore = 2;
// A waiter holds one of the pooler's server connections. It gives that back this often, so that
// waiters cannot keep the watchdog and the readers out.
constexpr Duration kLockSlice = std::chrono::milliseconds(500);

RunOutcome RunWrite(Connection& connection, const Statements& statements,
                    const std::vector<Step>& steps, Duration lock_timeout, Deadline deadline) {
  Limits limits = LimitsFor(deadline);
  limits.lock_ms =
      std::clamp<std::int64_t>(lock_timeout / std::chrono::milliseconds(1), 1, limits.lock_ms);
  std::vector<Step> all = {{statements.begin, {}}, statements.Settings(connection, limits)};
  for (const Step& step : steps) {
    all.push_back(step);
  }
  all.push_back({statements.commit, {}});
  RunOutcome outcome = connection.Run(all, deadline);
  if (!outcome.status.ok()) {
    RollBackOn(connection, statements);
  }
  return outcome;
}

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
                                            const std::vector<Step>& steps, Duration lock_timeout,
                                            Deadline deadline) {
  const Deadline give_up = Deadline::After(lock_timeout).EarlierOf(deadline);
  const bool is_sliced = !GUARD("postgres.lock-slices", !connection.pooled());
  const auto run = [&] {
    return RunWrite(connection, statements, steps,
                    is_sliced ? std::min(give_up.Remaining(), kLockSlice) : lock_timeout, deadline);
  };
  RunOutcome outcome = run();
  while (is_sliced && ReasonOf(outcome.status) == Reason::kLockBusy &&
         give_up.Remaining() > kLockSlice) {
    outcome = run();
  }
  RETURN_IF_ERROR(outcome.status);
  RETURN_IF_ERROR(CheckStillSynchronous(connection, outcome.results[1]));
  RETURN_IF_ERROR(CheckCommit(connection, outcome.results.back()));
  outcome.results.pop_back();
  outcome.results.erase(outcome.results.begin(), outcome.results.begin() + kStepsBefore);
  return std::move(outcome.results);
}

}  // namespace engine::postgres::inline libhalo
