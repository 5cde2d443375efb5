// The SQL that notes each life of the database, and tells where the database is. Statements fills
// in the names between two `@`.

#pragma once

#include <string_view>

namespace engine::postgres::inline libhalo {

// The life of the server that answers: this cluster, on this history of its log, since this start.
// (The control file shows a new timeline only after the next checkpoint.)
inline constexpr std::string_view kLifeSql =
    "(select c.system_identifier, @TIMELINE@ as timeline,"
    " pg_catalog.pg_postmaster_start_time() as server_start"
    " from pg_catalog.pg_control_system() c)";

// A new life gets a greater epoch than all before it. Those that were lost with a failover or a
// restore cannot be seen; they are passed all the same, because an epoch is not less than the
// time in seconds since 2024.
//
// A copy by CREATE DATABASE has the server and the journal's oid of its template, and is a new life
// too. So each database notes its own oid once, in a row that starts at -infinity and thus belongs
// to no life. It is a copy if it finds the note of another. A template that only older releases
// have served has no note, but its copy is younger than its journal.
//
// The first heartbeat of a promoted backup would hide what it is, so the note also marks the store.
inline constexpr std::string_view kNoteEpochSql =
    "with l as @LIFE@, d as @DATABASE@,"
    " notes as (select * from @SCHEMA@.halo_epoch h where h.server_start = '-infinity'),"
    " noted as (insert into @SCHEMA@.halo_epoch (epoch, system_identifier, timeline, server_start)"
    "  select (select coalesce(max(n.epoch), 0) + 1 from notes n), l.system_identifier,"
    "   d.oid::int4, '-infinity' from l, d"
    "  where d.oid is not null and not exists ("
    "   select from @SCHEMA@.halo_epoch h where (h.system_identifier, h.timeline, h.server_start)"
    "   = (l.system_identifier, d.oid::int4, '-infinity'))"
    "  on conflict do nothing returning timeline::pg_catalog.oid as database),"
    " added as (insert into @SCHEMA@.halo_epoch (epoch, system_identifier, timeline, server_start)"
    " select greatest((select coalesce(max(h.epoch), 0) from @SCHEMA@.halo_epoch h) + 1,"
    "  @SECONDS@), l.system_identifier, l.timeline,"
    "  coalesce(e.server_start + interval '1 microsecond', l.server_start)"
    " from l left join (@EPOCH@) e on true"
    " where e.epoch is null or @IS_COPY@"
    " on conflict do nothing returning epoch)"
    " update @SCHEMA@.halo_kv set value = 'a backup' where key = 'recovery/location'"
    " and value not like 'moved from %'"
    " and exists (select from added, l where @IS_PROMOTED_BACKUP@)";
// A standby that was following had started before the newest heartbeat, and a restored server
// starts after it. The note of a life counts as a heartbeat.
inline constexpr std::string_view kIsPromotedBackupSql =
    "exists (select from (select h.timeline, h.since from @SCHEMA@.halo_epoch h"
    "  where h.server_start <> '-infinity' and h.timeline <> 0 order by h.epoch desc limit 1) last"
    " where l.timeline not in (0, last.timeline)"
    " and l.server_start > greatest(last.since, (select max(b.at) from @SCHEMA@.halo_beats b)))";
// A table's file is in a folder that has the database's oid as its name. Some hosts of many tenants
// let nobody read pg_database.
inline constexpr std::string_view kDatabaseSql =
    "(select substring(pg_catalog.pg_relation_filepath(pg_catalog.to_regclass('@JOURNAL@')),"
    " '([0-9]+)/[0-9]+$')::pg_catalog.oid as oid)";
// A dump gets a new table, a copy by CREATE DATABASE a new database, and both oids can recur in a
// new cluster. Physical replication keeps all three.
inline constexpr std::string_view kLocationSql =
    "select pg_catalog.concat(c.system_identifier, '.', d.oid, '.',"
    " pg_catalog.to_regclass('@JOURNAL@')::pg_catalog.oid)"
    " from pg_catalog.pg_control_system() c, @DATABASE@ d";
inline constexpr std::string_view kIsCopySql =
    "exists (select from noted where exists (select from notes)"
    " or noted.database > pg_catalog.to_regclass('@JOURNAL@')::pg_catalog.oid)";

// The newest row of this incarnation. A restore changes no column of the table's unique key, so its
// row gets a server_start one microsecond after the previous row's.
inline constexpr std::string_view kEpochSql =
    "select h.epoch, h.system_identifier, h.timeline, h.server_start"
    " from @SCHEMA@.halo_epoch h join @LIFE@ l using (system_identifier, timeline)"
    " where h.server_start between l.server_start and l.server_start + interval '10 milliseconds'"
    " order by h.epoch desc limit 1";

// The database was restored if the journal is another table, or if an acknowledged heartbeat is
// gone that is too recent to have been swept. Only the first replica that notices adds a row: the
// others find an epoch above the one they knew. The range of time spares it the swept heartbeats.
inline constexpr std::string_view kNoteRestoreSql =
    "insert into @SCHEMA@.halo_epoch (epoch, system_identifier, timeline, server_start)"
    " select greatest((select max(h.epoch) from @SCHEMA@.halo_epoch h) + 1, $4::int8 + 1,"
    "  @SECONDS@), e.system_identifier, e.timeline, e.server_start + interval '1 microsecond'"
    " from (@EPOCH@) e,"
    "  (select $2::timestamptz as at) beat"
    " where e.epoch <= $4::int8"
    " and (pg_catalog.to_regclass('@JOURNAL@')::pg_catalog.oid::int4 <> $3::int4"
    "  or coalesce((select b.at < beat.at from @SCHEMA@.halo_beats b"
    "   where b.replica = $1::text and b.at >= (select n.at - interval '2 minutes'"
    "    from @SCHEMA@.halo_beats n order by n.at desc limit 1) order by b.at desc limit 1),"
    "   beat.at > @NOW@ - interval '1 minute'))"
    " on conflict do nothing";

}  // namespace engine::postgres::inline libhalo
