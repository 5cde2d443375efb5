#include "engine/postgres/sql/statements.h"

#include <string_view>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/postgres/client/timelines.h"
#include "engine/postgres/sql/epoch_sql.h"
#include "engine/postgres/sql/key_value_sql.h"

namespace engine::postgres::inline libhalo {
namespace {

// Timeouts of the role or the database are not meant for us; ours are set where they belong.
constexpr std::string_view kSessionSql =
    "select pg_catalog.set_config('search_path', $1, false),"
    "pg_catalog.set_config('lock_timeout', $2, false),"
    "pg_catalog.set_config('statement_timeout', $3, false),"
    "@ISOLATION@, pg_catalog.set_config('idle_session_timeout', '0', false), @PINS@";
// At a stricter level, a read outside a transaction has its snapshot from before its tables' locks.
constexpr std::string_view kSessionIsolationSql =
    "pg_catalog.set_config('default_transaction_isolation', 'read committed', false)";

// The isolation is stated, because a database can have another default and a snapshot taken
// before the lock would make us number our rows from old ones. The access mode is not stated:
// providers freeze a database with default_transaction_read_only.
constexpr std::string_view kBeginSql = "begin isolation level read committed";
constexpr std::string_view kBeginReadSql = "begin isolation level read committed read only";
constexpr std::string_view kScanBeginSql = "begin isolation level repeatable read read only";
constexpr std::string_view kScanLockSql =
    "lock table @SCHEMA@.halo_streams, @JOURNAL@ in access share mode";

constexpr std::string_view kTransactionPinsSql =
    "select pg_catalog.set_config('search_path', $1, true),"
    "pg_catalog.set_config('lock_timeout', $2, true),"
    "pg_catalog.set_config('statement_timeout', $3, true), @PINS@";

// A holder that stopped loses its session after five seconds, so that it cannot keep everybody out.
// The first column is for CheckStillSynchronous.
constexpr std::string_view kSettingsSql =
    "select pg_catalog.current_setting('synchronous_standby_names'),"
    "pg_catalog.current_setting('transaction_read_only'),"
    "pg_catalog.set_config('lock_timeout', $1, true),"
    "pg_catalog.set_config('statement_timeout', $2, true),"
    "pg_catalog.set_config('search_path', $3, true),"
    "pg_catalog.pg_advisory_xact_lock_shared($4::int8), @WRITER@, @PINS@";
constexpr std::string_view kWriterSql =
    "pg_catalog.set_config('idle_in_transaction_session_timeout', '5s', true),"
    "pg_catalog.set_config('synchronous_commit',"
    " case pg_catalog.current_setting('synchronous_commit')"
    " when 'remote_apply' then 'remote_apply' else 'on' end, true)";

// It reads no table: such a statement would have its snapshot from before the wait.
constexpr std::string_view kLockSql =
    "select pg_catalog.int8(o.id), pg_catalog.transaction_timestamp(),"
    " pg_catalog.pg_advisory_xact_lock(o.id::int4, 0), @LOCKED@"
    " from (select '@JOURNAL@'::pg_catalog.regclass::pg_catalog.oid as id) o";

// What is left of the time, less the wait for the lock, and never more than ten seconds.
constexpr std::string_view kLockedSql =
    "pg_catalog.set_config('statement_timeout', least(10000, greatest(1, $1::int8"
    " - (extract(epoch from pg_catalog.clock_timestamp() - pg_catalog.transaction_timestamp())"
    " * 1000)::int8))::text, true)";

// One row without a stream when there is no news. A stream's rows end with the first one that
// does not fit its share of bytes, so that the reader knows that it was cut. A stream that was
// compacted past the position gives one row without a position instead: the floor is judged by the
// snapshot that reads the rows.
//
// The clock must be read before the snapshot is taken. statement_timestamp() is not: the protocol's
// Execute message sets it again, after Bind has taken the snapshot.
constexpr std::string_view kNewsSql =
    "select o.*, n.*, pg_catalog.transaction_timestamp() from"
    " (select pg_catalog.pg_postmaster_start_time(),"
    "  pg_catalog.to_regclass('@JOURNAL@')::pg_catalog.oid,"
    "  pg_catalog.pg_is_in_recovery()) o"
    " left join lateral"
    " (select c.stream_id, r.position, r.tx, r.key, r.previous, r.flags, r.at, r.checksum,"
    "  r.digest, r.record"
    "  from unnest($1::int4[], $2::int8[]) c(stream_id, position),"
    "  lateral (select @GONE@ as gone from @SCHEMA@.halo_streams s"
    "   where s.stream_id = c.stream_id) f,"
    "  lateral (select w.position, w.tx, w.key, w.previous, w.flags, w.at, w.checksum, w.digest,"
    "    w.record from"
    "   (select j.*, pg_catalog.sum(pg_catalog.octet_length(j.record) + 128)"
    "     over (order by j.position rows between unbounded preceding and 1 preceding) as bytes"
    "    from (select * from @READABLE@ j where j.stream_id = c.stream_id"
    "     and j.position > c.position and not f.gone"
    "     order by j.position limit $3::int8) j) w"
    "   where w.bytes is null or w.bytes <= $4::int8"
    "   union all select null, null, null, null, null, null, null, null, null where f.gone"
    "  ) r) n on true";

// The running sum of kNewsSql takes longer than the rows themselves. Here no row may have more than
// an equal share of the bytes, and a larger one comes without its record.
constexpr std::string_view kSmallRowsSql =
    "select pg_catalog.pg_postmaster_start_time(),"
    " pg_catalog.to_regclass('@JOURNAL@')::pg_catalog.oid, pg_catalog.pg_is_in_recovery(),"
    " null::int4, null::int8, null::int8, null::bytea, null::int8, null::int2, null::timestamptz,"
    " null::int8, null::int8, null::bytea"
    " union all (select null, null, null, j.stream_id, j.position, j.tx, j.key, j.previous,"
    " j.flags, j.at, j.checksum, j.digest,"
    " case when pg_catalog.octet_length(j.record) <= $4::int8 / $3::int8 - 128 then j.record end"
    " from @READABLE@ j where j.stream_id = ($1::int4[])[1] and j.position > ($2::int8[])[1]"
    " order by j.position limit $3::int8)";

// This has the columns of halo_catch_up, whose comments explain it. Prepared, it is
// faster than that function, because Postgres sends each row as it finds it. A stream that was
// compacted past the cursor has a gap, or else a second row, which checks the floor.
constexpr std::string_view kCatchUpSql =
    "select pg_catalog.pg_postmaster_start_time(), '@JOURNAL@'::pg_catalog.regclass::oid,"
    " pg_catalog.pg_is_in_recovery(), null::int4, null::int8, null::int8, null::bytea, null::int8,"
    " null::int2, null::timestamptz, null::int8, null::int8, null::bytea,"
    " pg_catalog.transaction_timestamp(), @SNAPSHOT@"
    " union all select null, null, null, j.stream_id, j.position, j.tx, j.key, j.previous, j.flags,"
    " j.at, j.checksum, j.digest, case when c.id = $3::int4"
    "  or (j.position - c.after) * greatest(pg_catalog.octet_length(j.record), 8389) <= 8388608"
    "   and j.position <> c.after + 2"
    "  or j.position <= c.after + 100 and @SCHEMA@.halo_is_page(c.id, c.after, j.position)"
    "  then j.record end, null, null"
    " from (select unnest($1::int4[]), unnest($2::int8[]) where @SNAPSHOT@ <> $4::bytea)"
    "  c(id, after),"
    " lateral (select * from @READABLE@ j where j.stream_id = c.id and j.position > c.after"
    "  order by j.position desc limit case when c.id = $3::int4 then 1 else 1000 end) j";
constexpr std::string_view kSnapshotSql =
    "pg_catalog.pg_snapshot_send(pg_catalog.pg_current_snapshot())";

// The inner limit keeps each step a look-up in the primary key.
constexpr std::string_view kKeyHistorySql =
    "with recursive chain as ("
    " select j.*, 1 as depth, pg_catalog.octet_length(j.record) + 128 as bytes from @READABLE@ j"
    "  where j.stream_id = ($1::int4[])[1] and j.position = ($2::int8[])[1]"
    " union all"
    " select j.*, c.depth + 1, c.bytes + pg_catalog.octet_length(j.record) + 128 from chain c,"
    "  lateral (select * from @READABLE@ j"
    "   where j.stream_id = c.stream_id and j.position = c.previous limit 1) j"
    "  where c.depth < $3::int8 and c.bytes <= $4::int8)"
    " select o.*, c.stream_id, c.position, c.tx, c.key, c.previous, c.flags, c.at, c.checksum,"
    "  c.digest, c.record from"
    " (select pg_catalog.pg_postmaster_start_time(),"
    "  pg_catalog.to_regclass('@JOURNAL@')::pg_catalog.oid,"
    "  pg_catalog.pg_is_in_recovery()) o left join chain c on true";

constexpr std::string_view kTailsSql =
    "select s.stream_id, s.floor, s.floor_digest, s.floor_rows, s.floor_sum, t.position, t.tx, "
    "t.at, t.digest,"
    " case when s.stream_id = any($1::int4[]) then t.record end,"
    " pg_catalog.clock_timestamp(), pg_catalog.pg_postmaster_start_time(),"
    " pg_catalog.to_regclass('@JOURNAL@')::pg_catalog.oid, pg_catalog.pg_is_in_recovery()"
    " from @SCHEMA@.halo_streams s left join lateral"
    " (select j.position, j.tx, j.at, j.digest, j.record from @READABLE@ j"
    "  where j.stream_id = s.stream_id order by j.position desc limit 1) t on true"
    " order by s.stream_id";

// Fails, and with it the transaction, when fewer rows went in than were sent: a trigger, a rule
// or a policy can drop one without a word. (Only arithmetic lets plain SQL raise an error.)
// In FROM, unnest would copy every array into a tuple store first.
constexpr std::string_view kInsertSql =
    "with inserted as (insert into @JOURNAL@"
    " (stream_id, position, tx, key, previous, flags, at, checksum, digest, record)"
    " select unnest($1::int4[]), unnest($2::int8[]), unnest($3::int8[]), unnest($4::bytea[]),"
    " unnest($5::int8[]), unnest($6::int2[]), unnest($7::timestamptz[]), unnest($8::int8[]),"
    " unnest($9::int8[]), unnest($10::bytea[]) returning 1)"
    " select 1 / (count(*) >= $11::int8)::int4 from inserted";

// Any message can be the last to arrive in time, so the COMMIT itself has to check the clock.
// Postgres runs the query of a cursor WITH HOLD when it commits, and an error there rolls back.
constexpr std::string_view kSetDeadlineSql =
    "declare halo_deadline no scroll cursor with hold for"
    " select (case when @NOW@ <= $1::timestamptz then 0 else 32768 end)::int2";

// A commit waits only if its transaction has written to the log, which locking a row does. This
// lock conflicts with none that Halo takes.
constexpr std::string_view kAwaitStandbySql =
    "select 1 from @SCHEMA@.halo_streams order by stream_id limit 1 for key share";

constexpr std::string_view kAnswersSql =
    "select a.key, a.request, a.answer, a.tx, a.at from @SCHEMA@.halo_idempotency a"
    " where a.key = any($1::bytea[])";

// As kInsertSql: none may vanish on the way.
constexpr std::string_view kKeepSql =
    "with inserted as (insert into @SCHEMA@.halo_idempotency (key, request, answer, tx, at)"
    " select * from unnest($1::bytea[], $2::bytea[], $3::bytea[], $4::int8[], $5::timestamptz[])"
    " returning 1)"
    " select 1 / (count(*) >= $6::int8)::int4 from inserted";

constexpr std::string_view kPruneSql =
    "with old as (select a.key from @SCHEMA@.halo_idempotency a"
    " where a.at < pg_catalog.clock_timestamp() - $1::int8 * interval '1 microsecond'"
    " order by a.at limit $2::int8),"
    " pruned as (delete from @SCHEMA@.halo_idempotency a using old where a.key = old.key"
    " returning 1)"
    " select count(*) from pruned";

// A serving role may not update the table, so each row is deleted and inserted again.
constexpr std::string_view kReplaceAnswersSql =
    "with old as (select a.key from @SCHEMA@.halo_idempotency a"
    " where a.at between $1::timestamptz and $2::timestamptz and a.answer <> $3::bytea"
    " order by a.at limit $4::int8),"
    " gone as (delete from @SCHEMA@.halo_idempotency a using old where a.key = old.key"
    " returning a.key, a.request, a.tx, a.at)"
    " insert into @SCHEMA@.halo_idempotency (key, request, answer, tx, at)"
    " select key, request, $3::bytea, tx, at from gone returning at";

// Two compactors take turns here; writers, which only read the row, do not wait.
constexpr std::string_view kLockFloorSql =
    "select s.floor, s.floor_digest, s.floor_rows, s.floor_sum,"
    " (select j.position from @READABLE@ j where j.stream_id = s.stream_id"
    "  order by j.position desc limit 1)"
    " from @SCHEMA@.halo_streams s where s.stream_id = $1::int4 for no key update of s";

constexpr std::string_view kRemoveSql =
    "delete from @JOURNAL@ j using unnest($2::int8[], $3::bytea[]) d(position, key)"
    " where j.stream_id = $1::int4 and j.position = d.position"
    " and coalesce(j.key, '') = d.key returning j.checksum";

constexpr std::string_view kRaiseFloorSql =
    "update @SCHEMA@.halo_streams set floor = $2::int8, floor_digest = $3::int8,"
    " floor_rows = $4::int8, floor_sum = $5::int8 where stream_id = $1::int4";

constexpr std::string_view kAppliedSql =
    "select version, name, min_binary_schema from @SCHEMA@.halo_schema_migrations"
    " order by version";

constexpr std::string_view kPingSql =
    "select pg_catalog.pg_postmaster_start_time(),"
    " pg_catalog.to_regclass('@JOURNAL@')::pg_catalog.oid, pg_catalog.pg_is_in_recovery()";

constexpr std::string_view kStandbyNamesSql =
    "pg_catalog.current_setting('synchronous_standby_names')";

constexpr std::string_view kLastTxSql =
    "select coalesce(max(t.tx), 0) from @SCHEMA@.halo_streams s, lateral (select j.tx"
    " from @READABLE@ j where j.stream_id = s.stream_id order by j.position desc limit 1) t";

// Both as NextToken (engine/lease.h) says. Whoever has the row locked is waited for before the
// row is judged.
constexpr std::string_view kLeaseAcquireSql =
    "insert into @SCHEMA@.halo_leases as l (name, holder, token, expires_at)"
    " select f.name, f.holder, (e.epoch << 32)"
    "  + least(greatest(@SECONDS@, 1), 4294967295), @NOW@ + @TTL@"
    " from (@EPOCH@) e, @TERMS@ where $5::bool or not @IS_LOCKED@"
    " on conflict (name) do update set holder = excluded.holder, expires_at = @NOW@ + @TTL@,"
    " token = case when @LIVE@ and l.holder = excluded.holder then l.token"
    "  else greatest(l.token + 1, excluded.token) end"
    " where l.holder = excluded.holder or not (@LIVE@)"
    " returning l.name, l.token";
constexpr std::string_view kLeaseLiveSql =
    "l.expires_at > @NOW@ and l.expires_at <= @NOW@ + coalesce(@OWN_TTL@, @TTL@)";
// This is null unless the term has a timed holder (engine/timed_holder.h).
constexpr std::string_view kLeaseOwnTtlSql =
    "substring(encode(l.holder, 'escape'), '^halo-ttl-ms=([0-9]{1,9})')::int8"
    " * '1 millisecond'::interval";

constexpr std::string_view kLeaseTermsSql =
    "unnest($1::text[], $2::bytea[], $3::int8[]) with ordinality f(name, holder, token, ordinal)";
// A release is a renewal for no time.
constexpr std::string_view kLeaseRenewSql =
    "update @SCHEMA@.halo_leases l set expires_at = @NOW@ + @TTL@ from @TERMS@"
    " where l.name = f.name and l.holder = f.holder and l.token = f.token"
    " and l.expires_at > @NOW@ and ($5::bool or not @IS_LOCKED@) returning l.name, l.token";
constexpr std::string_view kLeaseReadSql =
    "select l.token, l.expires_at, @NOW@, f.ordinal from @TERMS@"
    " left join @SCHEMA@.halo_leases l on l.name = f.name";
constexpr std::string_view kLockedLeasesSql =
    "select f.name from unnest($1::text[]) f(name) where @IS_LOCKED@";
// It locks the row, unless another transaction has.
constexpr std::string_view kIsLeaseLockedSql =
    "exists (select from @SCHEMA@.halo_leases known where known.name = f.name and not exists ("
    " select from @SCHEMA@.halo_leases k where k.name = f.name for no key update skip locked)"
    " offset 0)";

// Not a share lock: overlapping ones would keep a renewal waiting for as long as there are any. A
// weaker one would not keep a takeover out.
constexpr std::string_view kFenceLockSql =
    "select l.name from @SCHEMA@.halo_leases l where l.name = any($1::text[])"
    " order by l.name for no key update";
constexpr std::string_view kFenceJudgeSql =
    "select f.ordinal, l.name is not null, l.holder = f.holder and l.token = f.token,"
    " l.expires_at > @NOW@ from @TERMS@"
    " left join @SCHEMA@.halo_leases l on l.name = f.name";

constexpr std::string_view kNamingNotifySql =
    "select pg_catalog.pg_notify('halo_journal', pg_catalog.concat($1::text, ' ', "
    "greatest($2::int8,"
    " (select d.tx from @SCHEMA@.halo_durable d order by d.tx desc limit 1))))";

std::string Quote(const std::string& name) {
  std::string quoted = "\"";
  for (const char c : name) {
    quoted += c;
    if (c == '"') {
      quoted += c;
    }
  }
  return quoted + "\"";
}

// Inside a string literal a quote is doubled.
std::string ForSchema(std::string_view sql, const std::string& quoted_schema) {
  const std::string journal = quoted_schema + ".halo_journal";
  std::string text = Replace(sql, "'@JOURNAL@'", "'" + Replace(journal, "'", "''") + "'");
  text = Replace(text, "@JOURNAL@", journal);
  text = Replace(text, "@READABLE@", quoted_schema + ".halo_readable()");
  text = Replace(text, "@LIFE@", kLifeSql);
  text =
      Replace(text, "@SECONDS@", "pg_catalog.floor(extract(epoch from @NOW@) - 1704067200)::int8");
  text = Replace(text, "@NOW@", "pg_catalog.clock_timestamp()");
  return Replace(text, "@SCHEMA@", quoted_schema);
}

std::string Lease(std::string_view sql) {
  std::string text = Replace(sql, "@EPOCH@", kEpochSql);
  text = Replace(text, "@LIVE@", kLeaseLiveSql);
  text =
      Replace(text, "@OWN_TTL@", GUARD("postgres.lease-own-ttl", false) ? "null" : kLeaseOwnTtlSql);
  text = Replace(Replace(text, "@TERMS@", kLeaseTermsSql), "@IS_LOCKED@", kIsLeaseLockedSql);
  return Replace(text, "@TTL@", "$4::int8 * '1 microsecond'::interval");
}

std::string Kv(std::string_view sql) {
  std::string text = Replace(sql, "@EVENTS@", kKvEventsSql);
  text = Replace(text, "@MICROS@", kKvMicrosSql);
  text = Replace(text, "@LIVE@", kKvLiveSql);
  return Replace(text, "@TTL@", kKvTtlSql);
}

// `local` is "true" to end the settings with the transaction.
std::string WithPins(std::string_view sql, const std::string& local) {
  std::string pins;
  for (const Setting& pin : kPins) {
    pins += absl::StrFormat("pg_catalog.set_config('%s', '%s', %s),", pin.name, pin.value, local);
  }
  return Replace(sql, "@PINS@", pins + NoTransactionTimeoutSql(local));
}

// Returns "$1,$2" and so on.
std::string Placeholders(int count) {
  std::string list = "$1";
  for (int i = 2; i <= count; ++i) {
    list += absl::StrFormat(",$%d", i);
  }
  return list;
}

EpochStatements EpochsWith(std::string_view timeline, const std::string& quoted_schema) {
  // A connection can lose its right to the timeline, so the two forms have different names.
  const std::string form = timeline == "0" ? "_without_timeline" : "";
  const auto make = [&](std::string_view sql, const std::string& name = "") {
    return Statement{name.empty() ? name : name + form,
                     Replace(ForSchema(Lease(sql), quoted_schema), "@TIMELINE@", timeline)};
  };
  const std::string_view is_copy = GUARD("postgres.copy-epoch", false) ? "false" : kIsCopySql;
  const std::string_view is_promoted_backup =
      GUARD("postgres.promoted-backup", false) ? "false" : kIsPromotedBackupSql;
  const auto complete = [&](std::string_view sql) {
    return Replace(Replace(Replace(sql, "@DATABASE@", kDatabaseSql), "@IS_COPY@", is_copy),
                   "@IS_PROMOTED_BACKUP@", is_promoted_backup);
  };
  const std::string whereabouts =
      "select (" + std::string(kLocationSql) + "), l.timeline, @IS_PROMOTED_BACKUP@ from @LIFE@ l";
  return {make(complete(kNoteEpochSql), "halo_note_epoch"),
          make(kNoteRestoreSql, "halo_note_restore"), make(kEpochSql, "halo_epoch"),
          make(std::string(kPingSql) + ", l.system_identifier, l.timeline, " +
               std::string(kStandbyNamesSql) + " from @LIFE@ l"),
          make(kLeaseAcquireSql), make(complete(whereabouts))};
}

}  // namespace

std::string Replace(std::string_view text, std::string_view what, std::string_view with) {
  std::string result(text);
  for (std::size_t at = result.find(what); at != std::string::npos;
       at = result.find(what, at + with.size())) {
    result.replace(at, what.size(), with);
  }
  return result;
}

std::string NoTransactionTimeoutSql(std::string_view local) {
  constexpr std::string_view kSql =
      "case when pg_catalog.current_setting('transaction_timeout', true) <> '0'"
      " then pg_catalog.set_config('transaction_timeout', '0', @LOCAL@) end";
  return GUARD("postgres.transaction-timeout", false) ? "0" : Replace(kSql, "@LOCAL@", local);
}

std::string StallLimitSql() {
  return GUARD("postgres.stall-limit", false) ? "select 1" : "select " + std::string(kWriterSql);
}

Statements::Statements(const std::string& schema_name)
    : schema(schema_name),
      quoted_schema(Quote(schema_name)),
      schema_path(Quote(schema_name) + ", pg_temp"),
      readable(Quote(schema_name) + ".halo_readable()") {
  const std::string& quoted = quoted_schema;
  const std::string_view isolation =
      GUARD("postgres.session-isolation", false) ? "0" : kSessionIsolationSql;
  session = {"", WithPins(Replace(kSessionSql, "@ISOLATION@", isolation), "false")};
  begin = {"halo_begin",
           std::string(GUARD("postgres.isolation", false) ? std::string_view("begin") : kBeginSql)};
  begin_read = {"", std::string(kBeginReadSql)};
  scan_begin = {"", std::string(kScanBeginSql)};
  scan_lock = {"",
               GUARD("postgres.scan-lock", false) ? "select 1" : ForSchema(kScanLockSql, quoted)};
  pins = {"", WithPins(kTransactionPinsSql, "true")};
  settings = {"halo_settings", WithPins(Replace(kSettingsSql, "@WRITER@", kWriterSql), "true")};
  lock = {"halo_lock", ForSchema(Replace(kLockSql, "@LOCKED@", kLockedSql), quoted)};
  locked = {"", "select " + std::string(kLockedSql)};
  const std::string news_sql = ForSchema(kNewsSql, quoted);
  news = {"halo_news", Replace(news_sql, "@GONE@", "s.floor > c.position + 1")};
  rows = {"halo_rows", Replace(news_sql, "@GONE@", "false")};
  small_rows = {"halo_small_rows", ForSchema(kSmallRowsSql, quoted)};
  const std::string_view snapshot =
      GUARD("postgres.quiet-direct", false) ? "'x'::bytea" : kSnapshotSql;
  catch_up = {"halo_catch_up", ForSchema(Replace(kCatchUpSql, "@SNAPSHOT@", snapshot), quoted)};
  record_location = {"", ForSchema("insert into @SCHEMA@.halo_kv (key, value)"
                                   " select 'recovery/location', pg_catalog.convert_to((" +
                                       Replace(kLocationSql, "@DATABASE@", kDatabaseSql) +
                                       "), 'UTF8') on conflict do nothing", quoted)};
  key_history = {"", ForSchema(kKeyHistorySql, quoted)};
  lock_floor = {"", ForSchema(kLockFloorSql, quoted)};
  remove = {"", ForSchema(kRemoveSql, quoted)};
  raise_floor = {"", ForSchema(kRaiseFloorSql, quoted)};
  tails = {"halo_tails", ForSchema(kTailsSql, quoted)};
  insert = {"halo_insert", ForSchema(kInsertSql, quoted)};
  set_deadline = {"halo_set_deadline", ForSchema(kSetDeadlineSql, quoted)};
  clear_deadline = {"halo_clear_deadline", "close halo_deadline"};
  await_standby = {"", ForSchema(kAwaitStandbySql, quoted)};
  answers = {"halo_answers", ForSchema(kAnswersSql, quoted)};
  keep = {"halo_keep", ForSchema(kKeepSql, quoted)};
  prune = {"", ForSchema(kPruneSql, quoted)};
  replace_answers = {"", ForSchema(kReplaceAnswersSql, quoted)};
  applied = {"", ForSchema(kAppliedSql, quoted)};
  commit = {"", "commit"};
  rollback = {"", "rollback"};
  ping = {"halo_ping", ForSchema(kPingSql, quoted)};
  timed_ping = {"", ping.sql + ForSchema(", pg_catalog.transaction_timestamp(), @NOW@", quoted)};
  standby_ping = {"", ping.sql + ", " + std::string(kStandbyNamesSql)};
  last_tx = {"", ForSchema(kLastTxSql, quoted)};
  notify = {"halo_notify", ForSchema(kNamingNotifySql, quoted)};
  SetRoutines(quoted);
  SetLeases(quoted);
  SetKeyValue(quoted);
}

absl::StatusOr<const EpochStatements*> Statements::EpochsFor(Connection& connection,
                                                             Deadline deadline) const {
  if (!connection.has_timeline().has_value()) {
    const Statement probe{
        .name = "", .sql = "select " + std::string(kTimelineSql), .is_optional = true};
    const absl::Status status = connection.Run({{probe, {}}}, deadline).status;
    if (!status.ok() && !absl::IsUnimplemented(status)) {
      return status;
    }
    connection.set_has_timeline(GUARD("postgres.timeline-optional", status.ok()));
  }
  return *connection.has_timeline() ? &epochs : &epochs_without_timeline;
}

void Statements::SetRoutines(const std::string& quoted) {
  const auto call = [&quoted](std::string_view routine, int parameters,
                              std::string_view more = "") {
    return absl::StrFormat("%s.%s(%s%s)", quoted, routine, Placeholders(parameters), more);
  };
  catch_up_by_routine = {"", "select * from " + call("halo_catch_up", 5)};
  catch_up_with_settings = {"", "select * from " + call("halo_catch_up", 7)};
  // A call has a null for each output.
  append = {"halo_append", "call " + call("halo_append", 36, ",null,null,null,null,null,null")};
  place = {"halo_place", "call " + call("halo_place", 30, ",null,null,null,null,null")};
  await_mark = {"halo_await_mark",
                "select " + call("halo_await_mark", 1) +
                    ForSchema(", '@JOURNAL@'::pg_catalog.regclass::pg_catalog.oid", quoted)};
  tails_by_routine = {"", "select * from " + call("halo_tails", 1)};
  lock_and_read = {"halo_lock_and_read", "select * from " + call("halo_lock", 3)};
  insert_by_routine = {"", "select 1 / " + call("halo_insert", 17) + "::int4"};
}

void Statements::SetLeases(const std::string& quoted) {
  const auto lease = [&](std::string_view sql) { return ForSchema(Lease(sql), quoted); };
  epochs = EpochsWith(kTimelineSql, quoted);
  epochs_without_timeline = EpochsWith("0", quoted);
  lease_renew = {"", lease(kLeaseRenewSql)};
  locked_leases = {"", lease(kLockedLeasesSql)};
  lease_read = {"", lease(kLeaseReadSql)};
  fence_lock = {"", lease(kFenceLockSql)};
  fence_judge = {"", lease(kFenceJudgeSql)};
  if (GUARD("postgres.fence-lock", false)) {
    fence_lock.sql = Replace(fence_lock.sql, "no key update", "key share");
  }
  if (GUARD("postgres.lease-clock-set-back", false)) {
    epochs.lease_acquire.sql = Replace(epochs.lease_acquire.sql, "l.expires_at <=", "now() <=");
  }
}

void Statements::SetKeyValue(const std::string& quoted) {
  const auto kv = [&](std::string_view sql) { return ForSchema(Kv(sql), quoted); };
  kv_lock = {"", kv(kKvLockSql)};
  kv_put = {"", kv(kKvPutSql)};
  kv_add = {"", kv(std::string(kKvPutSql) + std::string(kKvAddSql))};
  kv_get = {"", kv(kKvGetSql)};
  kv_take = {"", kv(kKvTakeSql)};
  kv_delete = {"", kv(kKvDeleteSql)};
  kv_unlock = {"", kv(kKvUnlockSql)};
  kv_raise = {"", kv(kKvRaiseSql)};
  kv_count = {"", kv(kKvCountSql)};
  kv_sweep = {"", kv(kKvSweepSql)};
}

Step Statements::Settings(const Connection& connection, const Limits& limits) const {
  Params params;
  params.Text(limits.LockText()).Text(limits.StatementText()).Text(schema_path);
  return {settings, std::move(params.Int64(connection.mark()))};
}

Step Statements::Pins(Deadline deadline) const {
  const Limits limits = LimitsFor(deadline);
  return {pins, Params().Text(schema_path).Text(limits.LockText()).Text(limits.StatementText())};
}

}  // namespace engine::postgres::inline libhalo
