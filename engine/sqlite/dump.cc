#include <algorithm>
#include <set>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/load.h"
#include "engine/sqlite/open.h"
#include "engine/sqlite/schema.h"
#include "engine/sqlite/stream_reader.h"

namespace engine::sqlite::inline libhalo {
namespace {

absl::Status UnknownToDump(const char* kind, const std::string& name) {
  return absl::FailedPreconditionError(
      absl::StrFormat("the source has the %s %s, which this release cannot import", kind, name));
}

// Returns the side tables that the store has. An older one lacks some.
absl::StatusOr<std::vector<const SideTable*>> TablesToDump(Connection& connection) {
  std::set<std::string> names;
  RETURN_IF_ERROR(connection.Run(
      "select name from sqlite_schema where type = 'table' and name not like 'sqlite%' and name "
      "not in ('halo_journal', 'halo_streams', 'halo_leases', 'halo_heartbeat', "
      "'_litestream_seq', '_litestream_lock')",
      {}, [&names](ResultRow& row) { names.emplace(row.Bytes(0)); }));
  std::vector<const SideTable*> tables;
  for (const SideTable& table : SideTables()) {
    if (names.erase(table.name) != 0) {
      tables.push_back(&table);
    }
  }
  if (!GUARD("import.known-tables", names.empty())) {
    return UnknownToDump("table", *names.begin());
  }
  return tables;
}

absl::Status CheckStreamsKnown(Connection& connection, const Catalogue& known) {
  ASSIGN_OR_RETURN(const Catalogue stored, ReadCatalogue(connection));
  ASSIGN_OR_RETURN(const auto tails, ReadTails(connection, stored));
  for (std::size_t i = 0; i < stored.size(); ++i) {
    const auto same = std::ranges::find(known, stored[i].id, &StreamSpec::id);
    if (Raw(tails[i].position) != 0 && (same == known.end() || same->name != stored[i].name)) {
      return UnknownToDump("stream", stored[i].name);
    }
  }
  return absl::OkStatus();
}

absl::Status DumpTable(Connection& connection, const SideTable& table, const char* query,
                       LoadSink& sink) {
  std::vector<SideRow> rows;
  std::size_t bytes = 0;
  absl::Status status;
  RETURN_IF_ERROR(connection.Run(query, {}, [&](ResultRow& stored) {
    SideRow& row = rows.emplace_back();
    for (const SideTable::Column& column : table.columns) {
      const int index = static_cast<int>(row.size());
      bytes += sizeof(row[0]);
      if (stored.IsNull(index)) {
        row.emplace_back();
      } else if (column.type == SideTable::kInteger || column.type == SideTable::kTime) {
        row.emplace_back(stored.Number(index));
      } else {
        row.emplace_back(std::string(stored.Bytes(index)));
        bytes += stored.Bytes(index).size();
      }
    }
    if (bytes >= kMaxRecordBytes) {
      status = sink.AddRows(table, std::exchange(rows, {}));
      stored.stop = !status.ok();
      bytes = 0;
    }
  }));
  return rows.empty() ? status : sink.AddRows(table, rows);
}

}  // namespace

bool HoldsStore(const std::string& dir) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{kDatabaseName, kLogName, kMarkName, "head"},
      [&dir](const char* name) { return access((dir + "/" + name).c_str(), F_OK) == 0; });
}

absl::Status DumpJournal(Connection& connection, LoadSink& sink) {
  ASSIGN_OR_RETURN(const Catalogue catalogue, ReadCatalogue(connection));
  ASSIGN_OR_RETURN(const auto tails, ReadTails(connection, catalogue));
  for (const StreamTail& tail : tails) {
    RETURN_IF_ERROR(tail.floor == Floor() ? absl::OkStatus()
                                          : sink.SetFloor(tail.stream, tail.floor));
    for (StreamReader reader{connection, tail}; !reader.IsDone();) {
      std::vector<Record> records;
      RETURN_IF_ERROR(reader.Read(records));
      RETURN_IF_ERROR(sink.AddRecords(records));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Catalogue> ReadStoppedCatalogue(const std::string& dir) {
  ASSIGN_OR_RETURN(const auto directory, Directory::OpenForReading(dir));
  ASSIGN_OR_RETURN(const auto connection, OpenStopped(directory));
  return ReadCatalogue(*connection);
}

absl::Status DumpStore(const std::string& dir, const Catalogue& known, LoadSink& sink) {
  ASSIGN_OR_RETURN(const auto directory, Directory::OpenStopped(dir));
  return DumpStore(directory, known, sink);
}

absl::Status DumpStore(const Directory& directory, const Catalogue& known, LoadSink& sink) {
  ASSIGN_OR_RETURN(const auto connection, OpenStopped(directory));
  ASSIGN_OR_RETURN(const auto tables, TablesToDump(*connection));
  RETURN_IF_ERROR(CheckStreamsKnown(*connection, known));
  RETURN_IF_ERROR(DumpJournal(*connection, sink));
  RETURN_IF_ERROR(CheckPages(*connection));
  for (const SideTable* table : tables) {
    const std::string sql = absl::StrFormat("select %s from %s", table->ColumnList(), table->name);
    RETURN_IF_ERROR(DumpTable(*connection, *table, sql.c_str(), sink));
  }
  return absl::OkStatus();
}

}  // namespace engine::sqlite::inline libhalo
