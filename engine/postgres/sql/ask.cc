#include "engine/postgres/sql/ask.h"

#include <utility>

#include "engine/base/status_macros.h"

namespace engine::postgres::inline libhalo {

absl::StatusOr<Result> AskOn(Connection& connection, const Statements& statements, Step step,
                             Deadline deadline) {
  ASSIGN_OR_RETURN(std::vector<Result> results,
                   AskAllOn(connection, statements, {std::move(step)}, deadline));
  return std::move(results[0]);
}

absl::StatusOr<std::vector<Result>> AskAllOn(Connection& connection, const Statements& statements,
                                             const std::vector<Step>& steps, Deadline deadline) {
  if (!connection.pooled()) {
    RunOutcome outcome = connection.Run(steps, deadline);
    RETURN_IF_ERROR(outcome.status);
    return std::move(outcome.results);
  }
  std::vector<Step> all = {{statements.begin_read, {}}, statements.Pins(deadline)};
  for (const Step& step : steps) {
    all.push_back(step);
  }
  all.push_back({statements.commit, {}});
  RunOutcome outcome = connection.Run(all, deadline);
  // An error may leave it in a failed transaction.
  RETURN_IF_ERROR(connection.CloseOnError(outcome.status));
  outcome.results.pop_back();
  outcome.results.erase(outcome.results.begin(), outcome.results.end() - std::ssize(steps));
  return std::move(outcome.results);
}

}  // namespace engine::postgres::inline libhalo
