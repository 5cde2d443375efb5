#include "engine/postgres/sql/reading.h"

#include <utility>

#include <absl/strings/str_format.h>

namespace engine::postgres::inline libhalo {
namespace {

// Each of these takes the quoted schema. This one is the body of halo_readable.
constexpr char kSelectReadableSql[] =
    "(select * from %1$s.halo_journal r where r.flags & 16::int2 = 0::int2 or r.tx <="
    " (select coalesce(max(d.tx), 9223372036854775807) from %1$s.halo_durable d))";

constexpr char kGrantedTailsSql[] =
    "select s.stream_id, s.floor, s.floor_digest, s.floor_rows, s.floor_sum, s.row_position, s.tx,"
    " s.at, s.digest, s.record, p.now, p.server_start, p.journal, p.in_recovery"
    " from %s.halo_reader_streams($1::int4[]) s,"
    " (%s, pg_catalog.clock_timestamp()) p(server_start, journal, in_recovery, now)"
    " order by s.stream_id";

void SelectFromTables(Statements& made) {
  const std::string function =
      std::exchange(made.readable, absl::StrFormat(kSelectReadableSql, made.quoted_schema));
  for (Statement* statement :
       {&made.news, &made.rows, &made.small_rows, &made.key_history, &made.tails, &made.last_tx}) {
    statement->sql = Replace(statement->sql, function, made.readable);
  }
}

// Postgres cannot push a condition into these functions, so each page passes its own.
void CallReaderRoutines(Statements& made) {
  const std::string& in = made.quoted_schema;
  for (Statement* statement : {&made.news, &made.rows}) {
    statement->sql =
        Replace(Replace(statement->sql, in + ".halo_streams", in + ".halo_reader_streams()"),
                made.readable, in + ".halo_reader_rows(c.stream_id, c.position, $3::int8)");
  }
  made.small_rows.sql =
      Replace(made.small_rows.sql, made.readable,
              in + ".halo_reader_rows(($1::int4[])[1], ($2::int8[])[1], $3::int8)");
  made.tails.sql = absl::StrFormat(kGrantedTailsSql, in, made.ping.sql);
  made.last_tx.sql = "select coalesce(max(tx), 0) from " + in + ".halo_reader_streams()";
  made.applied.sql = "select * from " + in + ".halo_reader_migrations()";
  made.kv_get.sql = "select ''::bytea, 0::int8 where " + in + ".halo_reader_key_mark($1::bytea)";
  made.scan_lock.sql = "select";
}

}  // namespace

Statements StatementsFor(const std::string& schema, Access access) {
  Statements made(schema);
  made.access = access;
  if (access == Access::kSelecting) {
    SelectFromTables(made);
  } else if (access == Access::kGranted) {
    CallReaderRoutines(made);
  }
  return made;
}

}  // namespace engine::postgres::inline libhalo
