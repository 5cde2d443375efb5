#include "engine/postgres/admin/long_transaction.h"

#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/client/server_picker.h"
#include "engine/postgres/journal/scan.h"

namespace engine::postgres::inline libhalo {
namespace {

// It lifts the timeouts, and keeps the parameters of a failed statement out of the server's log.
const Statement kLongSettingsSql{"", R"sql(select pg_catalog.set_config(name, '0', true)
from pg_catalog.pg_settings
where name in ('statement_timeout', 'log_parameter_max_length_on_error',
  'idle_in_transaction_session_timeout', 'transaction_timeout', 'tcp_user_timeout'))sql"};

}  // namespace

absl::StatusOr<std::unique_ptr<Connection>> ConnectForTool(const Options& options, bool writes) {
  const std::string url = options.read_url ? options.read_url().value_or(options.url) : options.url;
  ASSIGN_OR_RETURN(const auto hosts,
                   ParseAddress(url, options.insecure_tls, options.application_name));
  ASSIGN_OR_RETURN(PickedServer picked,
                   ServerPicker(std::make_shared<Stats>()).PickEvenStandby(hosts));
  RETURN_IF_ERROR(writes ? picked.CheckIsNoStandby() : absl::OkStatus());
  picked.connection->silence_limits().patience = options.request_timeout;
  return std::move(picked.connection);
}

LongTransaction::LongTransaction(std::unique_ptr<Connection> connection)
    : connection_(std::move(connection)) {
  connection_->silence_limits().longest = kLongStatementTime;
}

absl::Status LongTransaction::Begin(const Statement& begin, const std::vector<Statement>& locks) {
  RETURN_IF_ERROR(Run(begin).status());
  for (const Statement& lock : locks) {
    RETURN_IF_ERROR(Run(lock).status());
  }
  return Run(kLongSettingsSql).status();
}

absl::StatusOr<Result> LongTransaction::Run(const Statement& statement, Params params) {
  std::vector<Step> steps;
  steps.push_back({statement, std::move(params)});
  RunOutcome outcome = connection_->Run(steps, Deadline::After(kLongStatementTime));
  RETURN_IF_ERROR(connection_->CloseOnError(outcome.status));
  return std::move(outcome.results[0]);
}

absl::StatusOr<AllTails> LongTransaction::ReadTails(const Statements& statements,
                                                    const Catalogue& catalogue) {
  ASSIGN_OR_RETURN(const Result tails, Run(statements.tails, TailsParams(catalogue)));
  return TailsOf(catalogue, tails);
}

absl::Status LongTransaction::ReadJournal(const Statements& statements, const Catalogue& catalogue,
                                          LoadSink& sink) {
  ASSIGN_OR_RETURN(const AllTails ends, ReadTails(statements, catalogue));
  for (const StreamTail& tail : ends.tails) {
    RETURN_IF_ERROR(tail.floor == Floor() ? absl::OkStatus()
                                          : sink.SetFloor(tail.stream, tail.floor));
    RETURN_IF_ERROR(connection_->CloseOnError(
        CopyRows(*connection_, statements, {.after = {tail.stream}, .last = tail.position},
                 std::bind_front(&LoadSink::AddRecords, &sink), Deadline::Infinite())));
  }
  return absl::OkStatus();
}

absl::Status LongTransaction::Commit() {
  const Statement commit{"", "commit"};
  const RunOutcome outcome = connection_->Run({{commit, {}}}, Deadline::After(kLongStatementTime));
  // A warning means that the wait for a synchronous standby was cut short.
  if (outcome.status.ok() ? outcome.results[0].warnings().empty() : outcome.failed_cleanly) {
    return outcome.status;
  }
  return absl::UnknownError(
      "the outcome of the commit is unknown; the database holds everything or nothing: " +
      (outcome.status.ok() ? outcome.results[0].warnings()[0] : MessageOf(outcome.status)));
}

}  // namespace engine::postgres::inline libhalo
