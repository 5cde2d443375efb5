#include "engine/postgres/pool/session.h"

#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/mutex.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/client/server_facts.h"
#include "engine/postgres/sql/schema.h"

namespace engine::postgres::inline libhalo {
namespace {

// Some platforms and providers refuse these settings.
absl::Status SetIfAllowed(Connection& connection, const char* sql, Deadline deadline) {
  const Statement set{
      .name = "", .sql = sql, .is_optional = !GUARD("postgres.client-check-optional", false)};
  const absl::Status status = connection.Run({{set, {}}}, deadline).status;
  return absl::IsUnimplemented(status) ? absl::OkStatus() : status;
}

// Ends the statement of a dead client soon.
absl::Status EnableClientCheck(Connection& connection, Deadline deadline) {
  return SetIfAllowed(
      connection,
      "select pg_catalog.set_config('client_connection_check_interval', '500ms', false)", deadline);
}

// Ends the session of a machine that has vanished after 9 s. The default is over two hours.
absl::Status EnableKeepalives(Connection& connection, Deadline deadline) {
  return SetIfAllowed(connection,
                      "select pg_catalog.set_config('tcp_keepalives_idle', '5', false),"
                      " pg_catalog.set_config('tcp_keepalives_interval', '1', false),"
                      " pg_catalog.set_config('tcp_keepalives_count', '4', false),"
                      " pg_catalog.set_config('tcp_user_timeout', '9000', false)",
                      deadline);
}

absl::Status CheckSchema(Connection& connection, const Statements& statements, Deadline deadline) {
  const RunOutcome outcome = connection.Run({{statements.applied, {}}}, deadline);
  RETURN_IF_ERROR(outcome.status);
  if (outcome.results[0].rows() == 0) {
    const Statement is_hidden{"", "select pg_catalog.row_security_active($1::pg_catalog.text)"};
    const RunOutcome hidden = connection.Run(
        {{is_hidden, Params().Text(statements.quoted_schema + ".halo_schema_migrations")}},
        deadline);
    RETURN_IF_ERROR(hidden.status);
    RETURN_IF_ERROR(hidden.results[0].Bool(0, 0) ? HiddenMigrationsError() : absl::OkStatus());
  }
  return CheckApplied(EmbeddedMigrations(), AppliedIn(outcome.results[0]));
}

// A pooler invents the process id that it tells at connect; the server behind it says another.
bool IsPooled(const Connection& connection, const ServerFacts& facts, Pooler pooler) {
  return pooler == Pooler::kAuto ? facts.backend_pid != connection.backend_pid()
                                 : pooler == Pooler::kTransaction;
}

}  // namespace

void Pause(Duration time) {
  Mutex mutex;
  CondVar never;
  const Deadline deadline = Deadline::After(time);
  MutexLock lock(mutex);
  while (!deadline.HasPassed()) {
    never.WaitUntil(mutex, deadline);
  }
}

absl::StatusOr<PickedServer> Connector::ConnectToAny(Deadline deadline,
                                                     const ServerPicker::Admit& admit) const {
  const std::vector<ServerParams> hosts = url_->Read();
  absl::StatusOr<PickedServer> picked = picker_->Pick(hosts, deadline, admit);
  if (picked.ok() || deadline.HasPassed()) {
    return picked;
  }
  // The credentials may have been rotated during the attempt.
  const std::vector<ServerParams> newer = url_->Read();
  return newer == hosts ? std::move(picked) : picker_->Pick(newer, deadline, admit);
}

absl::StatusOr<std::unique_ptr<Connection>> Connector::ConnectBare(
    Deadline deadline, const ServerPicker::Admit& admit) const {
  ASSIGN_OR_RETURN(PickedServer picked, ConnectToAny(deadline, admit));
  std::unique_ptr<Connection> connection = std::move(picked.connection);
  const ServerFacts& facts = picked.facts;
  connection->set_pooled(IsPooled(*connection, facts, pooler_));
  connection->set_hides_calls(connection->pooled() && facts.logs_failed_parameters);
  connection->set_has_old_login(
      [url = url_, login = UrlSource::LoginOf(picked.address)] { return url->login() != login; });
  connection->set_must_be_synchronous(require_synchronous_);
  connection->silence_limits().patience = request_timeout_;
  const ShownFacts shown = Show(facts);
  if (stats_->facts() != shown) {
    LogFacts(facts);
    if (!connection->pooled() && IsPooled(*connection, facts, Pooler::kAuto)) {
      Log(Severity::kWarning, "the database URL is declared direct, but leads through a pooler",
          {{"cure",
            "name the database's own host and port, unless the pooler is in session mode"}});
    }
    stats_->SetFacts(shown);
  }
  RETURN_IF_ERROR(CheckFacts(facts, require_synchronous_));
  if (!GUARD("postgres.keepalives", connection->pooled())) {
    RETURN_IF_ERROR(EnableKeepalives(*connection, deadline));
  }
  return connection;
}

absl::StatusOr<std::unique_ptr<Connection>> Connector::Connect(
    const Statements& statements, Deadline deadline, const ServerPicker::Admit& admit) const {
  ASSIGN_OR_RETURN(std::unique_ptr<Connection> connection, ConnectBare(deadline, admit));
  RETURN_IF_ERROR(CheckSearchPath(*connection, statements.schema, deadline));
  RETURN_IF_ERROR(CheckSchema(*connection, statements, deadline));
  if (connection->pooled()) {
    return connection;
  }
  // A statement_timeout would end the append procedure's wait for a standby. The client check ends
  // a read whose deadline has passed, and transactions set their own limit.
  Params params;
  params.Text(statements.schema_path).Text(LimitsFor(Deadline::After(request_timeout_)).LockText());
  params.Text(GUARD("postgres.no-session-timeout", false) ? "1000" : "0");
  RETURN_IF_ERROR(connection->Run({{statements.session, std::move(params)}}, deadline).status);
  RETURN_IF_ERROR(EnableClientCheck(*connection, deadline));
  // What inserts is prepared by who inserts: a table that somebody keeps others from changing, to
  // make an index perhaps, can still be read.
  std::vector<const Statement*> prepared = {
      &statements.begin,     &statements.settings,   &statements.lock,   &statements.news,
      &statements.rows,      &statements.small_rows, &statements.tails,  &statements.answers,
      &statements.ping,      &statements.catch_up,   &statements.append, &statements.lock_and_read,
      &statements.await_mark};
  if (GUARD("postgres.insert-at-first-use", false)) {
    prepared.push_back(&statements.insert);
  }
  RETURN_IF_ERROR(connection->Prepare(prepared, deadline));
  return connection;
}

absl::StatusOr<std::unique_ptr<Connection>> Connector::ConnectPatiently(
    const Options& options, const std::function<absl::Status(Connection&)>& first_use) const {
  for (int attempt = 1;; ++attempt) {
    absl::StatusOr<std::unique_ptr<Connection>> connection = ConnectBare(
        Deadline::After(kConnectAttempt * static_cast<Duration::rep>(url_->Read().size())));
    if (const absl::Status used =
            connection.ok() && first_use ? first_use(**connection) : absl::OkStatus();
        !used.ok()) {
      // An error with a reason comes from a database that answers.
      if (GUARD("postgres.open-again", false) || ReasonOf(used) != Reason::kNone) {
        return used;
      }
      connection = used;
    }
    const absl::StatusCode code = connection.status().code();
    if (connection.ok() ||
        (code != absl::StatusCode::kUnavailable && code != absl::StatusCode::kDeadlineExceeded)) {
      return connection;
    }
    const std::string why = MessageOf(connection.status());
    Log(Severity::kWarning,
        absl::StrFormat("database not reachable, attempt %d of %d", attempt,
                        options.connect_attempts),
        {{"attempt", attempt}, {"of", options.connect_attempts}, {"error", why}});
    if (attempt >= options.connect_attempts) {
      return WithReasonOf(connection.status(),
                          absl::UnavailableError(absl::StrFormat(
                              "database not reachable after %d attempts: %s", attempt, why)));
    }
    Pause(options.connect_interval);
  }
}

}  // namespace engine::postgres::inline libhalo
