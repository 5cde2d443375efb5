#include "engine/postgres/client/server_facts.h"

#include <string_view>

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr int kOldestServer = 140000;
// Less may end the very statement that sets another timeout.
constexpr int kLeastTimeoutMs = 1000;

const Statement& kFactsSql = *new Statement{
    "",
    "select pg_catalog.pg_backend_pid(), pg_catalog.current_setting('server_version_num')::int4,"
    " pg_catalog.current_setting('fsync'), pg_catalog.current_setting('full_page_writes'),"
    " pg_catalog.current_setting('data_checksums'),"
    " pg_catalog.current_setting('synchronous_commit'),"
    " pg_catalog.current_setting('synchronous_standby_names'),"
    " pg_catalog.current_setting('default_transaction_isolation'),"
    " pg_catalog.current_setting('default_transaction_read_only'),"
    " pg_catalog.current_setting('session_replication_role'),"
    " (extract(epoch from pg_catalog.current_setting('statement_timeout')::pg_catalog.interval)"
    " * 1000)::int4, pg_catalog.pg_is_in_recovery(),"
    " coalesce(pg_catalog.current_setting('neon.timeline_id', true), '') <> '',"
    " coalesce(pg_catalog.current_setting('log_parameter_max_length_on_error', true), '0') <> '0'"};

// If the search path has no journal, any one counts, because a pooler can drop the URL's path.
const Statement& kSubscriberSql =
    *new Statement{.name = "",
                   .sql =
                       "select exists (select from pg_catalog.pg_subscription_rel r"
                       " join pg_catalog.pg_class c on c.oid = r.srrelid"
                       " where c.relname = 'halo_journal'"
                       " and c.oid = coalesce(pg_catalog.to_regclass('halo_journal'), c.oid))",
                   .is_optional = true};

// Ours are never weaker than `on`; see Statements.
std::string OurCommit(const ServerFacts& facts) {
  return facts.synchronous_commit == "remote_apply" ? "remote_apply" : "on";
}

}  // namespace

bool NamesAStandby(std::string_view synchronous_standby_names) {
  return synchronous_standby_names.find_first_not_of(" \t") != std::string_view::npos;
}

bool ServerFacts::takes_writes() const {
  return !in_recovery && !is_subscriber && default_transaction_read_only != "on";
}

bool ServerFacts::has_synchronous_standby() const {
  return NamesAStandby(synchronous_standby_names);
}

// Neon keeps nothing on the server's disk. Its commits wait for its storage as for a standby.
bool ServerFacts::is_durable() const {
  return (fsync == "on" && full_page_writes == "on") || (is_neon && has_synchronous_standby());
}

absl::StatusOr<ServerFacts> ReadFacts(Connection& connection, Deadline deadline) {
  const RunOutcome outcome = connection.Run({{kFactsSql, {}}, {kSubscriberSql, {}}}, deadline);
  RETURN_IF_ERROR(absl::IsUnimplemented(outcome.status) ? absl::OkStatus() : outcome.status);
  const Result& row = outcome.results[0];
  const auto text = [&row](int column) { return std::string(row.Bytes(0, column)); };
  ServerFacts facts;
  facts.backend_pid = row.Int32(0, 0);
  facts.version = row.Int32(0, 1);
  facts.fsync = text(2);
  facts.full_page_writes = text(3);
  facts.data_checksums = text(4);
  facts.synchronous_commit = text(5);
  facts.synchronous_standby_names = text(6);
  facts.default_transaction_isolation = text(7);
  facts.default_transaction_read_only = text(8);
  facts.session_replication_role = text(9);
  facts.statement_timeout_ms = row.Int32(0, 10);
  facts.in_recovery = row.Bool(0, 11);
  facts.is_neon = row.Bool(0, 12);
  facts.logs_failed_parameters = row.Bool(0, 13);
  facts.is_subscriber = outcome.status.ok() && outcome.results[1].Bool(0, 0);
  return facts;
}

absl::StatusOr<bool> IsSubscriber(Connection& connection, Deadline deadline) {
  const RunOutcome outcome = connection.Run({{kSubscriberSql, {}}}, deadline);
  RETURN_IF_ERROR(outcome.status);
  return outcome.results[0].Bool(0, 0);
}

absl::Status CheckFacts(const ServerFacts& facts, bool require_synchronous) {
  if (!GUARD("postgres.version", facts.version >= kOldestServer)) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the database server is of version %d; Postgres 14 is the oldest", facts.version / 10000));
  }
  if (facts.statement_timeout_ms != 0 && facts.statement_timeout_ms < kLeastTimeoutMs) {
    return absl::FailedPreconditionError(
        absl::StrFormat("the role's statement_timeout is %d ms: under a second, it can end the "
                        "statement that would set another",
                        facts.statement_timeout_ms));
  }
  if (!require_synchronous) {
    return absl::OkStatus();
  }
  if (!GUARD("postgres.require-synchronous", facts.has_synchronous_standby())) {
    return WithReason(
        Reason::kNotSynchronous,
        absl::FailedPreconditionError(absl::StrFormat(
            "%s: the server's synchronous_standby_names is empty, so a failover can lose "
            "acknowledged changes; leave the flag out where the storage replicates itself, as on "
            "Aurora, because Postgres cannot show that",
            CuresOfProgram().require_synchronous)));
  }
  if (!facts.is_durable()) {
    return absl::FailedPreconditionError(
        absl::StrFormat("%s: fsync or full_page_writes is off, so a crash of the machine can "
                        "lose acknowledged changes",
                        CuresOfProgram().require_synchronous));
  }
  return absl::OkStatus();
}

absl::Status CheckStillSynchronous(const Connection& connection, const Result& settings) {
  if (!connection.must_be_synchronous() ||
      GUARD("postgres.still-synchronous", NamesAStandby(settings.Bytes(0, 0)))) {
    return absl::OkStatus();
  }
  return WithReason(
      Reason::kNotSynchronous,
      absl::UnavailableError(absl::StrFormat("%s: synchronous_standby_names was "
                                             "emptied, so a failover can lose what is committed",
                                             CuresOfProgram().require_synchronous)));
}

ShownFacts Show(const ServerFacts& facts) {
  return {
      {"server_version", absl::StrFormat("%d.%d", facts.version / 10000, facts.version % 10000)},
      {"replication", facts.has_synchronous_standby() ? "synchronous" : "none or asynchronous"},
      {"synchronous_standby_names", facts.synchronous_standby_names},
      {"synchronous_commit", OurCommit(facts)},
      {"fsync", facts.fsync},
      {"full_page_writes", facts.full_page_writes},
      {"data_checksums", facts.data_checksums},
      {"default_transaction_isolation", facts.default_transaction_isolation},
      {"default_transaction_read_only", facts.default_transaction_read_only},
  };
}

void LogFacts(const ServerFacts& facts) {
  Log(Severity::kInfo, "database server",
      {{"server_version", facts.version},
       {"synchronous", facts.has_synchronous_standby()},
       {"synchronous_standby_names", facts.synchronous_standby_names},
       {"synchronous_commit", OurCommit(facts)},
       {"fsync", facts.fsync},
       {"full_page_writes", facts.full_page_writes},
       {"data_checksums", facts.data_checksums},
       {"default_transaction_isolation", facts.default_transaction_isolation},
       {"default_transaction_read_only", facts.default_transaction_read_only}});
  if (!facts.is_durable()) {
    Log(Severity::kWarning,
        "fsync or full_page_writes is off: a crash of the database's machine loses or damages "
        "data");
  }
  if (facts.session_replication_role != "origin") {
    Log(Severity::kWarning,
        "session_replication_role is not origin: constraints and triggers do not fire");
  }
}

}  // namespace engine::postgres::inline libhalo
