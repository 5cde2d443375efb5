#include "engine/postgres/admin/dump.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/long_transaction.h"
#include "engine/postgres/sql/beat_rows.h"
#include "engine/postgres/sql/reading.h"
#include "engine/postgres/sql/schema.h"

namespace engine::postgres::inline libhalo {
namespace {

const Statement kUsedStreamsSql{"", R"sql(select stream_id, name from halo_streams s
where exists (select 1 from halo_journal where stream_id = s.stream_id))sql"};

absl::StatusOr<std::string> SchemaToDump(Connection& connection) {
  std::optional<std::string> schema;
  RETURN_IF_ERROR(connection.WithPqxx([&](pqxx::nontransaction& work) -> absl::Status {
    ASSIGN_OR_RETURN(schema, FindSchema(connection, work));
    ASSIGN_OR_RETURN(const auto applied,
                     schema ? ReadApplied(work, *schema) : std::vector<AppliedMigration>());
    return applied.size() <= EmbeddedMigrations().size()
               ? CheckApplied(EmbeddedMigrations(), applied)
               : absl::FailedPreconditionError(
                     "the schema is newer than this release, which would leave data out");
  }));
  return *schema;
}

absl::Status CheckStreamsAreKnown(LongTransaction& transaction, const Catalogue& known) {
  ASSIGN_OR_RETURN(const Result used, transaction.Run(kUsedStreamsSql));
  for (int row = 0; row < used.rows(); ++row) {
    const std::string name(used.Bytes(row, 1));
    if (!GUARD("export.known-streams",
               std::ranges::find(known, name, &StreamSpec::name) != known.end())) {
      return absl::FailedPreconditionError("this release does not know the stream " + name);
    }
  }
  return absl::OkStatus();
}

SideRow SideRowAt(const Result& page, int row, const SideTable& table) {
  SideRow cells;
  for (const SideTable::Column& column : table.columns) {
    const int index = static_cast<int>(cells.size());
    if (page.IsNull(row, index)) {
      cells.emplace_back();
    } else if (column.type == SideTable::kInteger) {
      cells.emplace_back(page.Int64(row, index));
    } else if (column.type == SideTable::kTime) {
      cells.emplace_back(page.Time(row, index).micros);
    } else {
      cells.emplace_back(std::string(page.Bytes(row, index)));
    }
  }
  return cells;
}

absl::Status DumpSideTable(LongTransaction& transaction, const Statements& statements,
                           const SideTable& table, LoadSink& sink) {
  // A response belongs to its rows, which are left out while they wait for their mark.
  const std::string filter =
      std::string_view(table.name) == "halo_idempotency"
          ? " where not exists (select from halo_durable) or tx <= (" + statements.last_tx.sql + ")"
          : "";
  const std::string declare =
      absl::StrFormat("declare %1$s no scroll cursor for select %2$s from %1$s%3$s", table.name,
                      table.ColumnList(), filter);
  RETURN_IF_ERROR(transaction.Run({"", declare}).status());
  while (true) {
    ASSIGN_OR_RETURN(const Result page,
                     transaction.Run({"", std::string("fetch 200 from ") + table.name}));
    if (page.rows() == 0) {
      return absl::OkStatus();
    }
    std::vector<SideRow> rows;
    rows.reserve(static_cast<std::size_t>(page.rows()));
    for (int row = 0; row < page.rows(); ++row) {
      rows.push_back(SideRowAt(page, row, table));
    }
    RETURN_IF_ERROR(sink.AddRows(table, rows));
  }
}

absl::StatusOr<DumpRemarks> ReadRemarks(LongTransaction& transaction, const Statements& statements,
                                        const char* skipped_table) {
  const std::string sql = absl::StrFormat(
      "select count(*), %s from (%s) r",
      skipped_table == nullptr ? "0::bigint"
                               : absl::StrFormat("(select count(*) from %s)", skipped_table),
      RecentReplicasSql(statements.quoted_schema, 3));
  ASSIGN_OR_RETURN(const Result counts, transaction.Run({"", sql}));
  return DumpRemarks{counts.Int64(0, 0), counts.Int64(0, 1)};
}

}  // namespace

absl::StatusOr<DumpRemarks> DumpDatabase(const Catalogue& known, const Options& options,
                                         const char* skipped_table, LoadSink& sink) {
  ASSIGN_OR_RETURN(auto connection, ConnectForTool(options));
  LongTransaction transaction(std::move(connection));
  ASSIGN_OR_RETURN(const std::string schema, SchemaToDump(transaction.connection()));
  const Statements statements = StatementsFor(schema, Access::kSelecting);
  std::vector<Statement> locks = {statements.scan_lock};
  for (const SideTable& table : SideTables()) {
    const std::string name = statements.quoted_schema + "." + table.name;
    locks.push_back({"", "lock table " + name + " in access share mode"});
  }
  RETURN_IF_ERROR(transaction.Begin(statements.scan_begin, locks));
  RETURN_IF_ERROR(transaction
                      .Run({"", "select pg_catalog.set_config('search_path', $1::text, true)"},
                           Params().Text(statements.schema_path))
                      .status());
  // A policy that hides rows must be an error, not a shorter dump.
  RETURN_IF_ERROR(transaction.Run({"", "set local row_security = off"}).status());
  // The server would be silent for as long as it sorts a whole stream.
  for (const char* setting : {"set local enable_sort = off", "set local jit = off"}) {
    RETURN_IF_ERROR(transaction.Run({"", setting}).status());
  }
  RETURN_IF_ERROR(CheckStreamsAreKnown(transaction, known));
  RETURN_IF_ERROR(transaction.ReadJournal(statements, known, sink));
  for (const SideTable& table : SideTables()) {
    RETURN_IF_ERROR(DumpSideTable(transaction, statements, table, sink));
  }
  return ReadRemarks(transaction, statements, skipped_table);
}

}  // namespace engine::postgres::inline libhalo
