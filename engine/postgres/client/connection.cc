#include "engine/postgres/client/connection.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <absl/strings/str_format.h>
#include <openssl/ssl.h>
#include <poll.h>

#include "engine/base/clock.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/client/authorities.h"
#include "engine/postgres/client/socket_wait.h"
#include "engine/postgres/client/sqlstate.h"

namespace engine::postgres::inline libhalo {
namespace {

struct Finish {
  void operator()(PGconn* connection) const { PQfinish(connection); }
};

absl::Status ConnectTo(PGconn* connection, Deadline deadline,
                       const Connection::OnBlocked& on_blocked) {
  PostgresPollingStatusType wants = PGRES_POLLING_WRITING;
  while (PQstatus(connection) != CONNECTION_BAD && wants != PGRES_POLLING_OK) {
    const short events = wants == PGRES_POLLING_READING ? POLLIN : POLLOUT;
    const auto next_look = [&] {
      return on_blocked ? deadline.EarlierOf(Deadline::After(kOverdue)) : deadline;
    };
    while (!WaitForSocket(connection, events, next_look())) {
      if (!on_blocked || deadline.HasPassed()) {
        return absl::DeadlineExceededError("connecting to the database took too long");
      }
      RETURN_IF_ERROR(on_blocked());
    }
    wants = PQconnectPoll(connection);
    if (wants == PGRES_POLLING_FAILED) {
      break;
    }
  }
  if (wants != PGRES_POLLING_OK) {
    return ErrorFor("", "connecting to the database",
                    WithAdviceIfFull(WithAuthorityAdvice(PQerrorMessage(connection))));
  }
  return absl::OkStatus();
}

DbError KindOf(std::string_view sqlstate) {
  const ErrorMeaning meaning = MeaningOf(sqlstate);
  switch (meaning.code) {
    case absl::StatusCode::kAborted:
      return DbError::kConflict;
    case absl::StatusCode::kDeadlineExceeded:
      return DbError::kTimeout;
    default:
      return meaning.after == AfterError::kDrop ? DbError::kLost : DbError::kRefused;
  }
}

// The text may be translated, and the code is that of most warnings, but the source file tells. A
// proxy may leave that out, and a fork of Postgres may wait elsewhere.
bool MayMeanCutWait(const char* source_file, std::string_view message) {
  return source_file == nullptr || std::string_view(source_file).ends_with("syncrep.c") ||
         message.find("synchronous") != std::string_view::npos;
}

// We also roll back after a failed COMMIT, which has ended the transaction.
bool IsNeedlessRollback(const PGresult* notice) {
  const char* sqlstate = PQresultErrorField(notice, PG_DIAG_SQLSTATE);
  return sqlstate != nullptr && std::string_view(sqlstate) == "25P01";
}

const Statement& kHideParametersSql =
    *new Statement{"", "set log_parameter_max_length_on_error = 0"};
const Statement& kResetParametersSql =
    *new Statement{"", "reset log_parameter_max_length_on_error"};

bool IsCall(const Statement& statement) {
  return statement.sql.starts_with("call ");
}

// How long a statement may take before the log tells of it.
constexpr Duration kSlowStatement = std::chrono::milliseconds(200);

SqlFailure FailureOf(std::string_view sqlstate) {
  if (sqlstate.starts_with("23")) {
    return SqlFailure::kConstraint;
  }
  switch (KindOf(sqlstate)) {
    case DbError::kTimeout:
      return SqlFailure::kTimeout;
    case DbError::kLost:
    case DbError::kConnect:
      return SqlFailure::kConnection;
    default:
      return SqlFailure::kOther;
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<Connection>> Connection::Connect(const ServerParams& server,
                                                                Deadline deadline,
                                                                std::shared_ptr<Stats> stats,
                                                                const OnBlocked& on_blocked) {
  std::vector<const char*> keywords;
  std::vector<const char*> values;
  for (const auto& [keyword, value] : server) {
    keywords.push_back(keyword.c_str());
    values.push_back(value.c_str());
  }
  keywords.push_back(nullptr);
  values.push_back(nullptr);
  std::unique_ptr<PGconn, Finish> raw(PQconnectStartParams(keywords.data(), values.data(), 0));
  absl::Status status = raw == nullptr ? absl::ResourceExhaustedError("no memory to connect")
                                       : ConnectTo(raw.get(), deadline, on_blocked);
  if (!status.ok()) {
    stats->CountError(DbError::kConnect);
    return status;
  }
  try {
    return std::unique_ptr<Connection>(new Connection(raw.release(), server, std::move(stats)));
  } catch (const std::exception& error) {
    return ErrorFor("", "connecting to the database", error.what());
  }
}

Connection::Connection(PGconn* raw, const ServerParams& server, std::shared_ptr<Stats> stats)
    : pqxx_(Adopt(raw)),
      raw_(raw),
      search_path_(SearchPathOf(server)),
      role_(RoleOf(server)),
      stats_(std::move(stats)),
      connected_at_(SystemClock().SinceBoot()),
      mark_(kMarkClass << 32 | Signed(SystemRandom().Below(std::uint64_t{1} << 32))),
      silence_limits_{server} {
  PQsetnonblocking(raw_, 1);
  PQsetNoticeReceiver(raw_, &Connection::OnNotice, this);
  ++stats_->connects;
  ++stats_->open_connections;
}

Connection::~Connection() {
  Close();
}

void Connection::Close() {
  if (closed_) {
    return;
  }
  closed_ = true;
  PQfreemem(copy_row_);
  copy_row_ = nullptr;
  raw_ = nullptr;
  pqxx_.reset();
  --stats_->open_connections;
}

absl::Status Connection::CloseOnError(absl::Status status) {
  if (!status.ok()) {
    Close();
  }
  return status;
}

void Connection::OnNotice(void* self, const PGresult* notice) {
  const char* severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
  const std::string_view level = severity == nullptr ? "WARNING" : severity;
  Connection& connection = *static_cast<Connection*>(self);
  if (level == "FATAL" || level == "PANIC") {
    connection.ended_ = true;
  }
  if (level != "WARNING") {
    return;
  }
  const char* primary = PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
  const std::string message = primary == nullptr ? "" : primary;
  const char* source_file = PQresultErrorField(notice, PG_DIAG_SOURCE_FILE);
  if (GUARD("postgres.other-warnings", MayMeanCutWait(source_file, message))) {
    connection.warnings_.push_back(message);
  } else if (!IsNeedlessRollback(notice) && !std::exchange(connection.has_logged_warning_, true)) {
    Log(Severity::kWarning, "the database sent a warning", {{"warning", message}});
  }
}

absl::Status Connection::Lost(std::string_view what) {
  const std::string message = closed_ ? "it was closed before" : PQerrorMessage(raw_);
  Close();
  stats_->CountError(DbError::kLost);
  return ErrorFor("", absl::StrFormat("the database connection broke: %s", what), message);
}

absl::Status Connection::Wait(short events, Deadline deadline) {
  Silence silence(silence_limits_);
  while (!WaitForSocket(raw_, events, deadline.EarlierOf(Deadline::After(kOverdue)))) {
    RETURN_IF_ERROR(CloseOnError(shutdown_ ? shutdown_->NoteNoAnswer() : absl::OkStatus()));
    if (deadline.HasPassed()) {
      Close();
      stats_->CountError(DbError::kTimeout);
      return absl::DeadlineExceededError("the database did not answer in time");
    }
    RETURN_IF_ERROR(CloseOnError(on_blocked_ ? on_blocked_() : absl::OkStatus()));
    RETURN_IF_ERROR(CloseOnError(silence.Check([&] {
      return deadline.HasPassed() || (shutdown_ && !shutdown_->NoteNoAnswer().ok()) ||
             WaitForSocket(raw_, events, Deadline::After(Duration::zero()));
    })));
  }
  return absl::OkStatus();
}

// A server that ends a session says why, lets go of its locks and then hangs up; it may tell of
// changed settings at any time: read on until there is nothing left.
bool Connection::CheckOpen() {
  while (HasInput()) {
    const bool read = ConsumeInput(raw_);
    PQfreemem(PQnotifies(raw_));  // Takes what was read apart.
    if (!read || ended_ || PQstatus(raw_) != CONNECTION_OK) {
      Close();
    }
  }
  return !closed_;
}

bool Connection::Send(const Step& step) {
  const int count = static_cast<int>(step.params.values().size());
  std::vector<const char*> pointers(count);
  std::vector<int> lengths(count);
  const std::vector<int> formats(count, 1);  // All are binary.
  for (int i = 0; i < count; ++i) {
    if (const std::optional<std::string>& value = step.params.values()[i]) {
      pointers[i] = value->data();
      lengths[i] = static_cast<int>(value->size());
    }
  }
  if (IsPrepared(step.statement)) {
    return PQsendQueryPrepared(raw_, step.statement.name.c_str(), count, pointers.data(),
                               lengths.data(), formats.data(), 1) == 1;
  }
  return PQsendQueryParams(raw_, step.statement.sql.c_str(), count, nullptr, pointers.data(),
                           lengths.data(), formats.data(), 1) == 1;
}

bool Connection::SendSync() {
  ++open_syncs_;
  return PQpipelineSync(raw_) == 1;
}

absl::StatusOr<Result> Connection::Next(Deadline deadline) {
  int unsent = PQflush(raw_);
  while (PQisBusy(raw_) == 1) {
    if (unsent < 0) {
      return Lost("sending");
    }
    RETURN_IF_ERROR(Wait(unsent == 1 ? POLLIN | POLLOUT : POLLIN, deadline));
    // While much is still to be sent, the server may wait for us to read what it has to say.
    if (!ConsumeInput(raw_)) {
      break;  // PQgetResult tells what was read before the end, and then the end.
    }
    unsent = PQflush(raw_);
  }
  Result result(PQgetResult(raw_));
  if (result) {
    result.set_warnings(TakeWarnings());
    open_syncs_ -= result.status() == PGRES_PIPELINE_SYNC ? 1 : 0;
  }
  return result;
}

absl::StatusOr<Result> Connection::NextOfStep(Deadline deadline) {
  ASSIGN_OR_RETURN(Result result, Next(deadline));
  if (!result) {
    return Lost("no answer");
  }
  for (;;) {
    ASSIGN_OR_RETURN(const Result more, Next(deadline));
    if (!more) {
      return result;
    }
    if (PQstatus(raw_) == CONNECTION_BAD) {
      return result;  // An error and then the end: the first one says more.
    }
  }
}

absl::Status Connection::Fail(const Result& result) {
  const absl::Status status = ErrorFor(result.sqlstate(), "the database refused", result.message());
  if (ReasonOf(status) != Reason::kLockBusy) {
    stats_->CountError(KindOf(result.sqlstate()));
  } else if (on_blocked_) {
    on_blocked_().IgnoreError();
  }
  was_denied_ = was_denied_ || ReasonOf(status) == Reason::kForbidden;
  const bool drop = MeaningOf(result.sqlstate()).after == AfterError::kDrop ||
                    result.severity() != "ERROR" || PQstatus(raw_) == CONNECTION_BAD;
  if (MeansUnsupported(result.sqlstate())) {
    has_timeline_.reset();  // Behind a pooler the server can change under an open connection.
  }
  if (drop) {
    Close();
  }
  return status;
}

absl::Status Connection::FinishPipeline(Deadline deadline) {
  while (open_syncs_ > 0) {
    RETURN_IF_ERROR(Next(deadline).status());
    if (open_syncs_ > 0 && PQstatus(raw_) == CONNECTION_BAD) {
      return Lost("no end of the pipeline");
    }
  }
  has_open_commit_ = false;
  return PQexitPipelineMode(raw_) == 1 ? absl::OkStatus() : Lost("leaving the pipeline");
}

Duration Connection::Note(const Statement& statement, Duration begin) const {
  const Duration now = SystemClock().SinceBoot();
  const auto prepared = prepared_.find(statement.name);
  const SqlKind kind = prepared == prepared_.end() ? KindOfSql(statement.sql) : prepared->second;
  stats_->queries.Observe(kind, now - begin);
  const bool is_slow = now - begin >= kSlowStatement && stats_->queries.MayTellOfSlow(now);
  if (is_slow || stats_->log_statements.load(std::memory_order_relaxed)) {
    Log(is_slow ? Severity::kWarning : Severity::kInfo, is_slow ? "slow statement" : "statement",
        {{"statement", statement.name},
         {"operation", kSqlOperationNames[static_cast<std::size_t>(kind.operation)]},
         {"table", kSqlTableNames[kind.table]},
         {"duration_ms", std::chrono::duration<double, std::milli>(now - begin).count()}});
  }
  return now;
}

void Connection::NoteFailure(const Statement& statement, SqlFailure failure) const {
  const bool is_commit = statement.sql == "commit";
  if (is_commit || statement.sql == "rollback") {
    failure = is_commit ? SqlFailure::kCommit : SqlFailure::kRollback;
  }
  stats_->queries.CountFailure(KindOfSql(statement.sql).operation, failure);
}

void Connection::Take(const Statement& statement, absl::StatusOr<Result> result,
                      RunOutcome& outcome) {
  if (!result.ok()) {
    outcome.status = std::move(result).status();
    NoteFailure(statement, absl::IsDeadlineExceeded(outcome.status) ? SqlFailure::kTimeout
                                                                    : SqlFailure::kConnection);
  } else if (statement.is_optional && MeansUnsupported(result->sqlstate())) {
    outcome.status = absl::UnimplementedError(std::string(result->message()));
  } else if (!result->ok()) {
    if (GUARD("postgres.fatal-error", result->severity() == "ERROR")) {
      outcome.sqlstate = result->sqlstate();
    }
    outcome.status = Fail(*result);
    outcome.failed_cleanly = !closed_;
    NoteFailure(statement, FailureOf(result->sqlstate()));
  } else {
    outcome.results.push_back(*std::move(result));
  }
}

RunOutcome Connection::Run(const std::vector<Step>& steps, Deadline deadline) {
  Submit(steps);
  return Collect(deadline);
}

void Connection::Submit(const std::vector<Step>& steps) {
  submitted_.clear();
  if (closed_ || PQenterPipelineMode(raw_) != 1) {
    submit_status_ = Lost("not usable");
    return;
  }
  warnings_.clear();
  has_hidden_call_ = hides_calls_ && steps.size() == 1 && IsCall(steps[0].statement);
  bool sent = !has_hidden_call_ || (Send({kHideParametersSql, {}}) && SendSync());
  for (const Step& step : steps) {
    sent = sent && Send(step);
    has_open_commit_ = has_open_commit_ || step.statement.sql == "commit" || IsCall(step.statement);
    submitted_.push_back(&step.statement);
  }
  sent = sent && (!has_hidden_call_ || (SendSync() && Send({kResetParametersSql, {}})));
  submit_status_ = sent && SendSync() ? absl::OkStatus() : Lost("sending");
}

// The call runs whether or not the statement before it has failed.
absl::Status Connection::SkipHiding(Deadline deadline) {
  RETURN_IF_ERROR(NextOfStep(deadline).status());
  ASSIGN_OR_RETURN(const Result sync, Next(deadline));
  return sync && sync.status() == PGRES_PIPELINE_SYNC ? absl::OkStatus() : Lost("no answer");
}

bool Connection::HasInput() const {
  return !closed_ && WaitForSocket(raw_, POLLIN, Deadline::After(Duration::zero()));
}

RunOutcome Connection::Collect(Deadline deadline) {
  RunOutcome outcome;
  outcome.status = submit_status_.ok() && has_hidden_call_ ? SkipHiding(deadline) : submit_status_;
  Duration before = SystemClock().SinceBoot();
  for (std::size_t i = 0; i < submitted_.size() && outcome.status.ok(); ++i) {
    absl::StatusOr<Result> result = NextOfStep(deadline);
    before = Note(*submitted_[i], before);
    Take(*submitted_[i], std::move(result), outcome);
  }
  if (!closed_) {
    const absl::Status finished = FinishPipeline(deadline);
    if (outcome.status.ok()) {
      outcome.status = finished;
    }
  }
  return outcome;
}

absl::Status Connection::Prepare(const std::vector<const Statement*>& statements,
                                 Deadline deadline) {
  std::vector<const Statement*> missing;
  std::ranges::copy_if(statements, std::back_inserter(missing), [this](const Statement* statement) {
    return !pooled_ && !IsPrepared(*statement);
  });
  if (missing.empty()) {
    return absl::OkStatus();
  }
  if (closed_ || PQenterPipelineMode(raw_) != 1) {
    return Lost("not usable");
  }
  for (const Statement* statement : missing) {
    if (PQsendPrepare(raw_, statement->name.c_str(), statement->sql.c_str(), 0, nullptr) != 1) {
      return Lost("sending");
    }
  }
  if (!SendSync()) {
    return Lost("sending");
  }
  for (const Statement* statement : missing) {
    ASSIGN_OR_RETURN(const Result result, NextOfStep(deadline));
    if (!result.ok()) {
      return CloseOnError(Fail(result));
    }
    prepared_.emplace(statement->name, KindOfSql(statement->sql));
  }
  return FinishPipeline(deadline);
}

absl::Status Connection::StartCopy(const std::string& sql, Deadline deadline) {
  if (closed_ || PQsendQuery(raw_, sql.c_str()) != 1) {
    return Lost("sending");
  }
  ASSIGN_OR_RETURN(const Result result, Next(deadline));
  if (result.status() != PGRES_COPY_OUT && result.status() != PGRES_COPY_IN) {
    return CloseOnError(Fail(result));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string_view> Connection::NextCopyRow(Deadline deadline) {
  for (;;) {
    PQfreemem(std::exchange(copy_row_, nullptr));
    const int length = PQgetCopyData(raw_, &copy_row_, 1);
    if (length > 0) {
      return std::string_view(copy_row_, static_cast<std::size_t>(length));
    }
    if (length == -1) {
      RETURN_IF_ERROR(FinishCopy(deadline));
      return std::string_view();
    }
    if (length != 0) {
      return Lost("copying");
    }
    RETURN_IF_ERROR(Wait(POLLIN, deadline));
    if (!ConsumeInput(raw_)) {
      return Lost("copying");
    }
  }
}

absl::Status Connection::PutCopyData(std::string_view bytes, Deadline deadline) {
  const int size = static_cast<int>(bytes.size());
  int unsent = !closed_ && PQputCopyData(raw_, bytes.data(), size) == 1 ? PQflush(raw_) : -1;
  for (; unsent == 1; unsent = PQflush(raw_)) {
    RETURN_IF_ERROR(Wait(POLLIN | POLLOUT, deadline));
  }
  return unsent == 0 ? absl::OkStatus() : Lost("copying");
}

absl::Status Connection::EndCopy(Deadline deadline) {
  return !closed_ && PQputCopyEnd(raw_, nullptr) == 1 ? FinishCopy(deadline) : Lost("copying");
}

absl::Status Connection::FinishCopy(Deadline deadline) {
  ASSIGN_OR_RETURN(const Result result, NextOfStep(deadline));
  if (!result.ok()) {
    return CloseOnError(Fail(result));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> Connection::WaitForNotifications(Deadline deadline,
                                                                          int interrupt) {
  std::vector<std::string> payloads;
  while (!closed_) {
    while (PGnotify* notification = PQnotifies(raw_)) {
      payloads.emplace_back(notification->extra);
      PQfreemem(notification);
    }
    if (!payloads.empty() || !WaitForSocket(raw_, POLLIN, deadline, interrupt)) {
      return payloads;
    }
    if (!ConsumeInput(raw_)) {
      break;
    }
  }
  return Lost("listening");
}

absl::Status Connection::WithPqxx(const std::function<absl::Status(pqxx::nontransaction&)>& body) {
  return closed_ ? Lost("not usable")
                 : WatchBlockingCall(silence_limits_, descriptor(), [&] { return RunPqxx(body); });
}

absl::Status Connection::RunPqxx(const std::function<absl::Status(pqxx::nontransaction&)>& body) {
  try {
    pqxx::nontransaction work(*pqxx_);
    const absl::Status status = body(work);
    if (status.ok()) {
      return status;
    }
    work.abort();
    Close();  // A transaction that it left open ends with the session.
    return status;
  } catch (const pqxx::sql_error& error) {
    Close();
    stats_->CountError(KindOf(SqlStateOf(error)));
    return ErrorFor(SqlStateOf(error), "the database refused", error.what());
  } catch (const std::exception& error) {
    Close();
    stats_->CountError(DbError::kLost);
    return ErrorFor("", "the database connection broke", error.what());
  }
}

absl::Status Connection::Start(const Step& step) {
  if (closed_) {
    return Lost("not usable");
  }
  warnings_.clear();
  if (!Send(step) || PQflush(raw_) != 0) {
    return Lost("sending");
  }
  started_ = &step.statement;
  started_at_ = SystemClock().SinceBoot();
  started_result_ = Result();
  return absl::OkStatus();
}

std::optional<RunOutcome> Connection::Poll() {
  if (!ConsumeInput(raw_)) {
    return EndStart(Lost("no answer"));
  }
  while (PQisBusy(raw_) == 0) {
    Result next(PQgetResult(raw_));
    if (next && !started_result_) {
      started_result_ = std::move(next);
    } else if (!next) {
      return EndStart(started_result_ ? absl::StatusOr<Result>(std::move(started_result_))
                                      : absl::StatusOr<Result>(Lost("no answer")));
    }
  }
  return std::nullopt;
}

RunOutcome Connection::EndStart(absl::StatusOr<Result> result) {
  const Statement& statement = *std::exchange(started_, nullptr);
  Note(statement, started_at_);
  RunOutcome outcome;
  Take(statement, std::move(result), outcome);
  return outcome;
}

std::string Connection::ServerCertificate() const {
  const auto* tls = static_cast<const SSL*>(PQsslStruct(raw_, "OpenSSL"));
  const X509* certificate = tls == nullptr ? nullptr : SSL_get0_peer_certificate(tls);
  const std::unique_ptr<BIO, decltype(&BIO_free)> pem(BIO_new(BIO_s_mem()), BIO_free);
  if (certificate == nullptr || PEM_write_bio_X509(pem.get(), certificate) != 1) {
    return "";
  }
  char* text = nullptr;
  const long size = BIO_get_mem_data(pem.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

}  // namespace engine::postgres::inline libhalo
