// Statements: the SQL of the hot paths, for the schema that our tables are in.
//
// Names are qualified, because a role's search_path is not ours to choose, and plans are pinned:
// each of these is a walk of the journal's primary key, on an empty table and on a full one.
//
// Immutable; thread-safe.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "engine/postgres/client/connection.h"
#include "engine/postgres/client/nested_limits.h"

namespace engine::postgres::inline libhalo {

// Columns of `news` and of a copied row. The first three only in `news`.
enum NewsColumn {
  kServerStart,
  kJournalOid,
  kInRecovery,
  kStream,
  kPosition,
  kTx,
  kKey,
  kPrevious,
  kFlags,
  kAt,
  kChecksum,
  kDigest,
  kRecord,
  kNewsColumns,
};

// The last column of `news` holds News::clock. `catch_up` has the same columns, and one more.
inline constexpr int kNewsClock = kNewsColumns;
inline constexpr int kCatchUpSnapshot = kNewsClock + 1;

// Of `lock_floor`.
enum FloorColumn { kFloor, kFloorDigest, kFloorRows, kFloorSum, kFloorEnd };

enum TailColumn {
  kTailStream,
  kTailFloor,
  kTailFloorDigest,
  kTailFloorRows,
  kTailFloorSum,
  kTailPosition,
  kTailTx,
  kTailAt,
  kTailDigest,
  kTailRecord,
  kTailNow,
  kTailServerStart,
  kTailJournalOid,
  kTailInRecovery,
  // `lock_and_read` sets these in one more row, which has no stream.
  kLockedJournalOid,
  kLockBegan,
  kLockAnswers,
};

inline constexpr int kSettingsStandbyNames = 0;
// Of `settings`: "on" on a standby and in a frozen database.
inline constexpr int kSettingsReadOnly = 1;

struct Setting {
  std::string_view name;
  std::string_view value;
};
// Every statement on our tables runs with these settings.
//
// They leave only walks of the primary key to choose from, whatever the statistics say: on a small,
// freshly analysed table a sequential scan would look cheaper, and a moment later the table is
// large. Plans with parameters are made once: planning would cost more than running.
//
// A policy that hides rows from us is an error, not an empty journal. The triggers of the version
// barrier know a release by halo.feature_level, for which this one sends the barrier's schema. A
// statement that fails must not write users' data to the server's log.
inline constexpr Setting kPins[] = {{"enable_indexscan", "on"},
                                    {"enable_nestloop", "on"},
                                    {"enable_seqscan", "off"},
                                    {"enable_bitmapscan", "off"},
                                    {"enable_sort", "off"},
                                    {"plan_cache_mode", "force_generic_plan"},
                                    {"jit", "off"},
                                    {"row_security", "off"},
                                    {"log_parameter_max_length_on_error", "0"},
                                    {"halo.feature_level", "8"},
                                    {"client_min_messages", "warning"}};

// Returns an expression that switches transaction_timeout off on servers that have it (from 17 on).
// `local` is "true" for the transaction, "false" for the session.
std::string NoTransactionTimeoutSql(std::string_view local);

inline const Statement& kListenSql = *new Statement{"", "listen halo_journal"};
inline const Statement& kNotifySql = *new Statement{"", "notify halo_journal"};

// Returns the statement that limits a transaction of simple queries whose client has stalled.
std::string StallLimitSql();

// The statements that identify the server's current incarnation.
struct EpochStatements {
  // Gives the incarnation a row in halo_epoch if it has none, or if the database is a new copy.
  // Marks a promoted backup with kBackupLocation.
  Statement note;
  // Adds a further row if the database was restored since a heartbeat. That heartbeat's $1 replica,
  // $2 time, $3 journal oid, $4 epoch. Runs after `note`.
  Statement note_restore;
  // Returns the epoch. It is a separate statement, because another replica may just have noted it.
  Statement read;
  Statement identify;       // As `ping`, then the system identifier and the timeline.
  Statement lease_acquire;  // As Statements::lease_renew; after `note`.
  Statement whereabouts;    // Returns the members of Whereabouts.
};

// The way by which a role reads the journal.
enum class Access : std::uint8_t {
  kServing,    // It calls the routines, and may write.
  kSelecting,  // It selects from the tables, and calls no routine.
  kGranted,    // It calls the functions halo_reader_*, which show it some of the streams.
};

// Returns `text` with each `what` replaced.
std::string Replace(std::string_view text, std::string_view what, std::string_view with);

struct Statements {
  // `schema_name` is as it is in the catalogue, not quoted.
  explicit Statements(const std::string& schema_name);

  // Returns the variant that the connection's server can run. The first call for a connection asks
  // the server, and blocks until the deadline at most.
  absl::StatusOr<const EpochStatements*> EpochsFor(Connection& connection, Deadline deadline) const;
  // Returns `pins` with the limits for a wait that ends at `deadline`.
  Step Pins(Deadline deadline) const;
  // Returns `settings` for a transaction on `connection` that writes.
  Step Settings(const Connection& connection, const Limits& limits) const;

  Access access = Access::kServing;  // StatementsFor (reading.h) makes those of the other ways.
  std::string schema;                // As given.
  std::string quoted_schema;
  std::string schema_path;  // For search_path: the quoted schema, temporary tables last.
  std::string readable;     // The journal without the rows that wait for their mark, for FROM.

  Statement
      session;  // $1 search_path, $2 lock_timeout, $3 statement_timeout: for a direct session.
  Statement begin;
  Statement begin_read;  // For a flight behind a pooler.
  Statement scan_begin;
  // Comes before a scan's first query: a table that is rewritten after the snapshot looks empty.
  Statement scan_lock;
  Statement pins;  // Parameters as `session`: for one transaction.
  // $1 lock_timeout, $2 statement_timeout, $3 search_path, $4 mark: for a transaction that writes.
  Statement settings;
  Statement locked;  // $1 statement_timeout as at first: from now on statements must be quick.
  Statement lock;  // Ends with `locked`. Answers the journal's oid, 64 bits wide, and BEGIN's time.
  // Both: $1 streams, $2 positions, $3 rows a stream, $4 bytes a stream.
  Statement news;  // A stream whose floor lies above its position: one row without a position.
  Statement rows;  // With the gaps that compaction left.
  Statement small_rows;   // As `rows`, but of one stream. A large row has a null record.
  Statement key_history;  // As `rows`, but of one stream, and back along `previous`.
  Statement catch_up;     // As halo_catch_up on a direct connection; $4 is the quiet snapshot.
  // These call the routines, whose parameters the migrations list. The last three do what `lock`,
  // `tails`, `answers`, `insert` and `keep` do, and need no planning behind a pooler.
  Statement catch_up_by_routine;
  Statement catch_up_with_settings;
  Statement append;
  Statement place;
  Statement await_mark;
  Statement tails_by_routine;
  Statement lock_and_read;
  Statement insert_by_routine;
  Statement tails;  // $1 streams whose last record is wanted.
  // $1..$10 columns as arrays, $11 how many rows at least.
  Statement insert;
  Statement set_deadline;    // $1 a time on the server's clock. A later COMMIT fails.
  Statement clear_deadline;  // Follows that COMMIT.
  // Makes the COMMIT of a transaction that changed nothing wait for the synchronous standbys.
  Statement await_standby;
  Statement answers;  // $1 keys: key, request, answer, tx, at.
  Statement keep;     // $1..$5 columns of answers as arrays, $6 how many rows at least.
  Statement prune;    // $1 age in microseconds, $2 how many at most: the oldest answers.
  Statement replace_answers;
  Statement lock_floor;   // $1 stream: its floor, and where it ends.
  Statement remove;       // $1 stream, $2 positions, $3 keys: answers the checksums of what went.
  Statement raise_floor;  // $1 stream, $2 floor, $3 digest, $4 rows, $5 sum.
  Statement applied;      // Which migrations were.
  Statement commit;
  Statement rollback;
  Statement ping;          // Server start, journal's oid, in recovery.
  Statement timed_ping;    // As `ping`, then when the transaction began, and the time.
  Statement standby_ping;  // It adds synchronous_standby_names to `ping`.
  Statement last_tx;
  Statement notify;    // $1 origin, $2 tx. It names the highest mark instead, if that is higher.
  Statement record_location;  // Adds the row kLocationRow if there is none.

  EpochStatements epochs;
  EpochStatements epochs_without_timeline;  // For servers that refuse the WAL functions.

  // $1 names, $2 holders, $3 tokens, $4 microseconds to live, $5 whether to wait for a locked row
  // or else pass over it: name and token of each that is held.
  Statement lease_renew;
  Statement lease_read;     // $1 to $3 likewise: token, expiry, the time, the place in the arrays.
  Statement locked_leases;  // $1 names: those whose rows another transaction has locked.
  Statement fence_lock;     // $1 names.
  Statement fence_judge;    // $1 names, $2 holders, $3 tokens.

  // $1 is the key, $3 microseconds to live where there are any (0: for ever).
  Statement kv_lock;
  Statement kv_put;   // $2 value.
  Statement kv_add;   // $2 value.
  Statement kv_get;   // Value, number.
  Statement kv_take;  // Value, number.
  Statement kv_delete;
  Statement kv_unlock;  // $2 owner.
  Statement kv_raise;   // $2 number.
  Statement kv_count;   // $2 microseconds of the window, $3 limit.
  Statement kv_sweep;   // $1 limit.

 private:
  void SetRoutines(const std::string& quoted);
  void SetLeases(const std::string& quoted);
  void SetKeyValue(const std::string& quoted);
};

}  // namespace engine::postgres::inline libhalo
