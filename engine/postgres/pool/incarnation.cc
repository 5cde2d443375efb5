#include "engine/postgres/pool/incarnation.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/client/server_facts.h"
#include "engine/postgres/client/vacuum_watch.h"
#include "engine/postgres/sql/ask.h"
#include "engine/postgres/sql/rows.h"
#include "engine/postgres/sql/write.h"

namespace engine::postgres::inline libhalo {
namespace {

enum IdentifyColumn { kSystemIdentifier = kInRecovery + 1, kTimeline, kStandbyNames };
enum TimedPingColumn { kWorkBegan = kInRecovery + 1, kWorkEnded };

absl::StatusOr<Result> AskSource(const Source& source, const Statement& statement) {
  RunOutcome outcome = source.connection.Run({{statement, {}}}, source.deadline);
  RETURN_IF_ERROR(outcome.status);
  return std::move(outcome.results[0]);
}

absl::Status CheckIsNoSubscriber(const Source& source) {
  const absl::StatusOr<bool> is_subscriber = IsSubscriber(source.connection, source.deadline);
  if (GUARD_AGAINST("postgres.pooled-subscriber", is_subscriber.value_or(false))) {
    return WithReason(Reason::kReadOnly, absl::UnavailableError(kSubscriberMessage));
  }
  return absl::IsUnimplemented(is_subscriber.status()) ? absl::OkStatus() : is_subscriber.status();
}

// Takes the answer to `timed_ping` from the end of `results`.
absl::Status CheckPing(const Source& source, std::vector<Result>& results, Duration sent) {
  // The server's clock may jump.
  VacuumStatsOfProcess().row_work_micros += std::clamp<std::int64_t>(
      results.back().Time(0, kWorkEnded).micros - results.back().Time(0, kWorkBegan).micros, 0,
      (SystemClock().SinceBoot() - sent) / std::chrono::microseconds(1));
  const absl::StatusOr<Origin> origin = OriginOf(results.back(), kServerStart);
  results.pop_back();
  RETURN_IF_ERROR(source.connection.CloseOnError(origin.status()));
  return CheckIncarnation(source, *origin);
}

}  // namespace

absl::Status AdmitServer(const Source& source) {
  ASSIGN_OR_RETURN(const EpochStatements* epochs,
                   source.statements.EpochsFor(source.connection, source.deadline));
  ASSIGN_OR_RETURN(const Result row, AskSource(source, epochs->identify));
  ASSIGN_OR_RETURN(Origin origin, OriginOf(row, kServerStart));
  const auto read_last_tx = [&source]() -> absl::StatusOr<Tx> {
    ASSIGN_OR_RETURN(const Result last, AskSource(source, source.statements.last_tx));
    return Tx{static_cast<std::uint64_t>(last.Int64(0, 0))};
  };
  return source.lives.Admit(
      {std::move(origin), row.Int64(0, kSystemIdentifier), row.Int32(0, kJournalOid),
       row.Int32(0, kTimeline), NamesAStandby(row.Bytes(0, kStandbyNames))},
      read_last_tx);
}

absl::Status CheckIncarnation(const Source& source, const Origin& origin) {
  absl::Status judged = source.lives.Judge(origin);
  if (!judged.ok() && source.connection.pooled()) {
    judged = CheckIsNoSubscriber(source);
    judged = judged.ok() ? AdmitServer(source) : judged;
    judged = judged.ok() ? source.lives.Judge(origin) : judged;
  }
  return source.connection.CloseOnError(judged);
}

absl::StatusOr<Result> AskPresent(const Source& source, Step step) {
  const Duration sent = SystemClock().SinceBoot();
  ASSIGN_OR_RETURN(
      std::vector<Result> results,
      AskAllOn(source.connection, source.statements,
               {std::move(step), {source.statements.timed_ping, {}}}, source.deadline));
  RETURN_IF_ERROR(CheckPing(source, results, sent));
  return std::move(results[0]);
}

absl::StatusOr<std::vector<Result>> WritePresent(const Source& source, std::vector<Step> steps,
                                                 Duration lock_timeout) {
  const Duration sent = SystemClock().SinceBoot();
  steps.push_back({source.statements.timed_ping, {}});
  ASSIGN_OR_RETURN(std::vector<Result> results, WriteOn(source.connection, source.statements, steps,
                                                        lock_timeout, source.deadline));
  RETURN_IF_ERROR(CheckPing(source, results, sent));
  return results;
}

}  // namespace engine::postgres::inline libhalo
