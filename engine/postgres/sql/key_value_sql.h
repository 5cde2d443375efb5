// The SQL of the key-value store. Statements fills in the names between two `@`.

#pragma once

#include <string_view>

namespace engine::postgres::inline libhalo {

// Rows that have expired do not exist, whatever is judged. On the way to a row that is there an
// insert locks it before it is looked at; what only deletes locks it first (`kv_lock`).
inline constexpr std::string_view kKvLiveSql = "(k.expires_at is null or k.expires_at > @NOW@)";
inline constexpr std::string_view kKvTtlSql = "nullif($3::int8, 0) * '1 microsecond'::interval";
inline constexpr std::string_view kKvLockSql =
    "select 1 from @SCHEMA@.halo_kv k where k.key = $1::bytea for update";
inline constexpr std::string_view kKvPutSql =
    "insert into @SCHEMA@.halo_kv as k (key, value, expires_at)"
    " values ($1::bytea, $2::bytea, @NOW@ + @TTL@)"
    " on conflict (key) do update set value = excluded.value, number = 0,"
    " expires_at = @NOW@ + @TTL@";
inline constexpr std::string_view kKvAddSql = " where not @LIVE@ returning 1";
inline constexpr std::string_view kKvGetSql =
    "select k.value, k.number from @SCHEMA@.halo_kv k where k.key = $1::bytea and @LIVE@";
inline constexpr std::string_view kKvTakeSql =
    "delete from @SCHEMA@.halo_kv k where k.key = $1::bytea and @LIVE@"
    " returning k.value, k.number";
inline constexpr std::string_view kKvDeleteSql =
    "delete from @SCHEMA@.halo_kv k where k.key = $1::bytea";
inline constexpr std::string_view kKvUnlockSql =
    "delete from @SCHEMA@.halo_kv k where k.key = $1::bytea and k.value = $2::bytea"
    " returning @LIVE@";
inline constexpr std::string_view kKvRaiseSql =
    "insert into @SCHEMA@.halo_kv as k (key, value, number, expires_at)"
    " values ($1::bytea, '', $2::int8, @NOW@ + @TTL@)"
    " on conflict (key) do update set value = '',"
    " number = case when @LIVE@ then greatest(k.number, excluded.number)"
    "  else excluded.number end,"
    " expires_at = case when not @LIVE@ then @NOW@ + @TTL@"
    "  when k.expires_at is null or excluded.expires_at is null then null"
    "  else greatest(k.expires_at, @NOW@ + @TTL@) end"
    " returning k.number";

// The value holds the times of the events that count, 8 bytes each, oldest first, in an encoding
// that sorts as the times do. A time that lies ahead (the clock was set back) becomes the present.
inline constexpr std::string_view kKvEventsSql =
    "(select coalesce(pg_catalog.string_agg(least(e.at, n.now), ''::bytea order by e.i), '')"
    " from (select pg_catalog.int8send(m.micros) as now,"
    "  pg_catalog.int8send(m.micros - $2::int8) as from_then_on"
    "  from (select @MICROS@ as micros) m) n,"
    " lateral (select i, pg_catalog.substr(k.value, i * 8 + 1, 8) as at"
    "  from pg_catalog.generate_series(0, pg_catalog.octet_length(k.value) / 8 - 1) i) e"
    " where e.at > n.from_then_on)";
inline constexpr std::string_view kKvMicrosSql = "(extract(epoch from @NOW@) * 1000000)::int8";
inline constexpr std::string_view kKvCountSql =
    "insert into @SCHEMA@.halo_kv as k (key, value, expires_at)"
    " values ($1::bytea, pg_catalog.int8send(@MICROS@),"
    "  @NOW@ + $2::int8 * '1 microsecond'::interval)"
    " on conflict (key) do update set value = @EVENTS@ || pg_catalog.int8send(@MICROS@),"
    " number = 0, expires_at = @NOW@ + $2::int8 * '1 microsecond'::interval"
    " where pg_catalog.octet_length(@EVENTS@) / 8 < $3::int4"
    " returning pg_catalog.octet_length(k.value) / 8";

// The sweep compares with the statement's start, because an index needs a fixed time.
inline constexpr std::string_view kKvSweepSql =
    "with swept as (delete from @SCHEMA@.halo_kv k where k.key = any(array("
    "  select d.key from @SCHEMA@.halo_kv d"
    "  where d.expires_at <= pg_catalog.statement_timestamp()"
    "  order by d.expires_at limit $1::int8 for update skip locked))"
    " and k.expires_at <= pg_catalog.statement_timestamp() returning 1)"
    " select count(*) from swept";

}  // namespace engine::postgres::inline libhalo
