// ServerFacts: what a new session finds out about its server before it is used, because promises
// rest on it.
//
// Thread-compatible; ReadFacts blocks at most until its deadline.

#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/base/deadline.h"
#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {

// As `current_setting` gives them to a session of our role, before anything was set.
struct ServerFacts {
  int backend_pid = 0;  // Of the server; a pooler tells clients another one.
  int version = 0;      // 150004
  std::string fsync;
  std::string full_page_writes;
  std::string data_checksums;
  std::string synchronous_commit;
  std::string synchronous_standby_names;
  std::string default_transaction_isolation;
  std::string default_transaction_read_only;
  std::string session_replication_role;
  int statement_timeout_ms = 0;
  bool in_recovery = false;
  bool is_subscriber = false;  // See IsSubscriber; false if the server does not tell.
  bool is_neon = false;
  bool logs_failed_parameters = false;  // log_parameter_max_length_on_error is not 0.

  bool takes_writes() const;
  bool has_synchronous_standby() const;
  // Whether a crash of its machine loses no commit.
  bool is_durable() const;
};

bool NamesAStandby(std::string_view synchronous_standby_names);

absl::StatusOr<ServerFacts> ReadFacts(Connection& connection, Deadline deadline);

// Returns whether a logical subscription, enabled or not, has the journal. Such a database takes
// writes, but is a standby to us. Fails with kUnimplemented if the role may not see subscriptions.
absl::StatusOr<bool> IsSubscriber(Connection& connection, Deadline deadline);
inline constexpr char kSubscriberMessage[] =
    "a subscription fills the journal, so the database is a standby until that is dropped";

// Whether we can keep what we promise there. Fails with kFailedPrecondition for
//   - a server older than Postgres 14,
//   - a role whose statement_timeout ends a statement before it can set another,
//   - with `require_synchronous`, a server whose commits wait for no other machine or disk.
absl::Status CheckFacts(const ServerFacts& facts, bool require_synchronous);

// Whether that is still so: names can be taken away under an open connection. `settings` is what
// the statement of that name answered in the transaction that is to be judged. Fails with
// kUnavailable and its Reason; always ok on a connection that need not be synchronous.
//
// Names that go while a commit waits let it through: that is seen by the next one.
absl::Status CheckStillSynchronous(const Connection& connection, const Result& settings);

// For people and `/readyz`, in a fixed order: settings and what they mean for us.
using ShownFacts = std::vector<std::pair<std::string, std::string>>;
ShownFacts Show(const ServerFacts& facts);

// The same as a line of the log, and a warning for each that an administrator should look at.
void LogFacts(const ServerFacts& facts);

}  // namespace engine::postgres::inline libhalo
