// Connection: one session, used by libpq where it is hot and by libpqxx elsewhere, with deadlines.
//
// Statements go out together, in libpq's pipeline mode, with one synchronisation at the end: one
// round trip for as many statements as wanted. An error in one of them makes the server skip the
// rest.
//
// One thread at a time. Every call blocks at most until its deadline; then the connection is
// closed, never a statement cancelled: a cancelled COMMIT can have happened.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/base/deadline.h"
#include "engine/postgres/client/address.h"
#include "engine/postgres/client/params.h"
#include "engine/postgres/client/pqxx_shim.h"
#include "engine/postgres/client/result.h"
#include "engine/postgres/client/shutdown.h"
#include "engine/postgres/client/silence.h"
#include "engine/postgres/client/stats.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// Parameters are $1, $2, ...; prepared under its name where that is possible. Without a name it
// never is.
struct Statement {
  std::string name;
  std::string sql;
  // Some servers lack or forbid what it uses. Their refusal is kUnimplemented, does not count as an
  // error and keeps the connection open.
  bool is_optional = false;
};

struct Step {
  const Statement& statement;
  Params params;
};

// Each writing transaction takes a shared advisory lock on its connection's mark, by which the
// watchdog finds it on the server. The high half of a mark is this number, "halo" in ASCII.
inline constexpr std::int64_t kMarkClass = 1751215215;

// How a pipeline went.
struct RunOutcome {
  absl::Status status;          // Of the first step that failed.
  std::vector<Result> results;  // Of the steps that succeeded, in order.
  // An error of the server ended the pipeline and the session is sound: what came after the
  // failed step did not and will not run.
  bool failed_cleanly = false;
  // The failed step gave this code. It is empty for FATAL and PANIC, which can follow a commit.
  std::string sqlstate;
};

class Connection {
 public:
  // Fails with kUnavailable, kDeadlineExceeded. The name of a host is looked up without a
  // deadline: libpq offers none. An error of `on_blocked` ends the wait, as in set_on_blocked.
  using OnBlocked = std::function<absl::Status()>;
  static absl::StatusOr<std::unique_ptr<Connection>> Connect(const ServerParams& server,
                                                             Deadline deadline,
                                                             std::shared_ptr<Stats> stats,
                                                             const OnBlocked& on_blocked = {});
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  RunOutcome Run(const std::vector<Step>& steps, Deadline deadline);
  // The two halves of Run, for a caller with other work in between. Submit never blocks, and
  // Collect reports its errors. Call nothing else in between but Close.
  void Submit(const std::vector<Step>& steps);
  RunOutcome Collect(Deadline deadline);

  // One statement without waiting: Start sends it; then Poll, each time that `descriptor` can be
  // read, until it says how it went. No other call in between but Close. What cannot be sent at
  // once is an error, and the connection is closed.
  absl::Status Start(const Step& step);
  std::optional<RunOutcome> Poll();
  int descriptor() const { return PQsocket(raw_); }

  // Prepares those of the statements that are not prepared yet; from then on Run uses their names.
  // Does nothing behind a pooler. The server looks at the tables then, as if they were run: it
  // waits for whoever keeps one of them to itself.
  absl::Status Prepare(const std::vector<const Statement*>& statements, Deadline deadline);

  // Starts `COPY ... TO STDOUT`; then NextCopyRow until it returns an empty view. A row's bytes
  // are valid until the next call.
  absl::Status StartCopy(const std::string& sql, Deadline deadline);
  absl::StatusOr<std::string_view> NextCopyRow(Deadline deadline);
  // These two follow a StartCopy of `COPY ... FROM STDIN`. Only the second reports the server's
  // errors. An error closes the connection.
  absl::Status PutCopyData(std::string_view bytes, Deadline deadline);
  absl::Status EndCopy(Deadline deadline);

  // Waits for notifications and returns their payloads. Returns none, and stays open,
  // when the deadline passes or the descriptor `interrupt` becomes readable.
  absl::StatusOr<std::vector<std::string>> WaitForNotifications(Deadline deadline, int interrupt);

  // Runs `body` with libpqxx, and turns what it throws into a status. It has no deadline, but the
  // limits of silence apply.
  absl::Status WithPqxx(const std::function<absl::Status(pqxx::nontransaction&)>& body);

  // Returns the warnings (see Result) since the last call. For use inside WithPqxx.
  std::vector<std::string> TakeWarnings() { return std::exchange(warnings_, {}); }

  // A lock that is not granted in time is no error in itself: a campaign for a lease that somebody
  // writes under tries again. Whoever fails a request because of it says so.
  void CountTimeout() { stats_->CountError(DbError::kTimeout); }

  // Closes it now; every later call fails.
  void Close();
  // Closes it if `status` is an error, and returns `status`.
  absl::Status CloseOnError(absl::Status status);
  bool broken() const { return closed_; }
  // Whether it was closed while a COMMIT or a CALL was unanswered. The session may then live on.
  bool left_a_commit() const { return closed_ && has_open_commit_; }
  std::int64_t mark() const { return mark_; }
  // `on_blocked` is called when a reply is overdue or a lock was not granted. It must not block.
  // Its error ends the wait for an overdue reply, and closes the connection.
  void set_on_blocked(OnBlocked on_blocked) { on_blocked_ = std::move(on_blocked); }
  // They end every wait for a reply, and close the connection.
  SilenceLimits& silence_limits() { return silence_limits_; }
  void set_shutdown(std::shared_ptr<Shutdown> shutdown) { shutdown_ = std::move(shutdown); }
  // Looks, without waiting, whether the server has closed it while nobody asked; then it is closed
  // here too.
  bool CheckOpen();

  // The process that the server told us at connect; a pooler makes it up.
  // Returns the server's certificate in PEM, or nothing without TLS.
  std::string ServerCertificate() const;
  int backend_pid() const { return PQbackendPID(raw_); }
  // The search path that its URL names. The session may have another, because a pooler can drop it.
  const std::optional<std::vector<std::string>>& search_path() const { return search_path_; }
  // The role that its URL's options name, or an empty text. A pooler can drop that too.
  const std::string& role() const { return role_; }
  // Whether its URL has named another user or role since it was made. Never blocks.
  bool HasOldLogin() const { return has_old_login_ && has_old_login_(); }
  void set_has_old_login(std::function<bool()> has) { has_old_login_ = std::move(has); }
  // Whether the server has refused one of its statements for lack of a right.
  bool was_denied() const { return was_denied_; }
  bool pooled() const { return pooled_; }
  void set_pooled(bool pooled) { pooled_ = pooled; }
  // Postgres decides whether an error logs a statement's parameters before it runs the statement,
  // so a procedure cannot switch that off for itself. With `hides`, each CALL travels between two
  // transactions that switch it off and on again, in the same round trip.
  void set_hides_calls(bool hides) { hides_calls_ = hides; }
  // Whether its commits are of use only while they wait for a standby.
  bool must_be_synchronous() const { return must_be_synchronous_; }
  void set_must_be_synchronous(bool must) { must_be_synchronous_ = must; }
  // Whether the server tells its timeline; empty until somebody has asked.
  std::optional<bool> has_timeline() const { return has_timeline_; }
  void set_has_timeline(bool has) { has_timeline_ = has; }
  Duration connected_at() const { return connected_at_; }

 private:
  Connection(PGconn* raw, const ServerParams& server, std::shared_ptr<Stats> stats);
  static void OnNotice(void* self, const PGresult* notice);

  bool IsPrepared(const Statement& statement) const { return prepared_.contains(statement.name); }
  bool HasInput() const;
  bool Send(const Step& step);
  bool SendSync();
  void Take(const Statement& statement, absl::StatusOr<Result> result, RunOutcome& outcome);
  RunOutcome EndStart(absl::StatusOr<Result> result);
  // The next result; an empty one between statements.
  absl::StatusOr<Result> Next(Deadline deadline);
  absl::StatusOr<Result> NextOfStep(Deadline deadline);
  absl::Status Wait(short events, Deadline deadline);
  absl::Status RunPqxx(const std::function<absl::Status(pqxx::nontransaction&)>& body);
  absl::Status Lost(std::string_view what);
  absl::Status Fail(const Result& result);
  // Tells the metrics, and the log where it was slow, of a step that took from `begin` to now;
  // returns now.
  Duration Note(const Statement& statement, Duration begin) const;
  void NoteFailure(const Statement& statement, SqlFailure failure) const;
  absl::Status SkipHiding(Deadline deadline);
  absl::Status FinishPipeline(Deadline deadline);
  absl::Status FinishCopy(Deadline deadline);

  std::unique_ptr<PqxxConnection> pqxx_;
  PGconn* raw_;
  const std::optional<std::vector<std::string>> search_path_;
  const std::string role_;
  const std::shared_ptr<Stats> stats_;
  const Duration connected_at_;
  const std::int64_t mark_;
  SilenceLimits silence_limits_;
  OnBlocked on_blocked_;
  std::shared_ptr<Shutdown> shutdown_;
  std::function<bool()> has_old_login_;
  bool was_denied_ = false;
  bool closed_ = false;
  bool has_open_commit_ = false;
  int open_syncs_ = 0;
  bool pooled_ = true;
  bool hides_calls_ = false;
  bool must_be_synchronous_ = false;
  std::optional<bool> has_timeline_;
  bool has_logged_warning_ = false;
  std::map<std::string, SqlKind, std::less<>> prepared_;  // By name.
  bool ended_ = false;  // The server said goodbye while nobody asked.
  char* copy_row_ = nullptr;
  // Submit leaves these for Collect.
  std::vector<const Statement*> submitted_;
  absl::Status submit_status_;
  bool has_hidden_call_ = false;
  // Of Start.
  const Statement* started_ = nullptr;
  Duration started_at_{};
  Result started_result_;
  std::vector<std::string> warnings_;
};

}  // namespace engine::postgres::inline libhalo
