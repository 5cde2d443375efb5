#include "api/import/hyperfleet_tables.h"

#include <absl/strings/str_format.h>

#include "api/import/foreign_tables.h"
#include "engine/base/status_macros.h"

namespace api::importing {
namespace {

constexpr char kResourcesSql[] = R"sql(select ((to_jsonb(r) - 'spec') || jsonb_build_object(
  'owner_exists', (select true from resources o where o.id = r.owner_id and o.id <> r.id
    and o.kind = coalesce(r.owner_kind, o.kind)),
  'lost_target', (select min(target_id) from resource_references where source_id = r.id
    and not exists (select from resources t where t.id = target_id)),
  'labels', (select jsonb_object_agg(key, value) from resource_labels where resource_id = r.id),
  'conditions', (select jsonb_agg(c) from resource_conditions c where resource_id = r.id),
  'references', (select jsonb_agg(f) from resource_references f where source_id = r.id)))::text,
  spec::text
from resources r order by created_time, id collate "C")sql";

constexpr char kReportsSql[] = R"sql(select (to_jsonb(s) - 'data')::text, data::text
from adapter_statuses s
where exists (select 1 from resources r where r.id = s.resource_id and r.kind = s.resource_type)
order by resource_id collate "C", adapter collate "C")sql";

constexpr char kOtherTablesSql[] = R"sql(select relname::text, oid::regclass::text,
  has_table_privilege(oid, 'select')::text
from pg_class where relkind = 'r' and relname not like 'halo\_%' and relname <> 'migrations'
  and relnamespace = (select relnamespace from pg_class where oid = 'resources'::regclass))sql";

absl::StatusOr<std::optional<std::string>> FindMissingTable(engine::SqlTransaction& database) {
  for (const char* table : kHyperFleetTables) {
    ASSIGN_OR_RETURN(const bool exists, HasForeignTable(database, table));
    if (!exists) {
      return table;
    }
  }
  return std::nullopt;
}

absl::Status CheckTablesExist(engine::SqlTransaction& database) {
  ASSIGN_OR_RETURN(const auto missing, FindMissingTable(database));
  return missing
             ? absl::FailedPreconditionError("the HyperFleet database has no table " + *missing +
                                             "; check its URL, or run `hyperfleet-api migrate`")
             : absl::OkStatus();
}

}  // namespace

absl::StatusOr<bool> HasHyperFleetResources(engine::SqlTransaction& database) {
  ASSIGN_OR_RETURN(const auto missing, FindMissingTable(database));
  if (missing) {
    return false;
  }
  ASSIGN_OR_RETURN(const auto may_read,
                   database.Run("select has_table_privilege('resources', 'select')::text", {}));
  if (may_read[0][0] != "true") {
    return absl::FailedPreconditionError(
        "this role may not read HyperFleet's tables; grant it select on them, or choose `ignore`");
  }
  ASSIGN_OR_RETURN(const auto first, database.Run("select id from resources limit 1", {}));
  return !first.empty();
}

absl::StatusOr<TableCounts> CountHyperFleetRows(engine::SqlTransaction& database) {
  RETURN_IF_ERROR(CheckTablesExist(database));
  TableCounts counts;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    ASSIGN_OR_RETURN(const std::int64_t count, CountForeignRows(database, kHyperFleetTables[i]));
    counts[i] = static_cast<std::uint64_t>(count);
  }
  return counts;
}

absl::StatusOr<std::map<std::string, std::int64_t>> CountOtherTables(
    engine::SqlTransaction& database) {
  ASSIGN_OR_RETURN(const auto tables, database.Run(kOtherTablesSql, {}));
  std::map<std::string, std::int64_t> counts;
  for (const engine::SqlRow& table : tables) {
    if (std::ranges::find(kHyperFleetTables, table[0]) == kHyperFleetTables.end()) {
      ASSIGN_OR_RETURN(counts[table[0]],
                       table[2] == "true" ? CountForeignRows(database, table[1]) : -1);
    }
  }
  return counts;
}

absl::Status ForEachResourceRow(engine::SqlTransaction& database,
                                const std::function<absl::Status(const ResourceRow&)>& take) {
  return ForEachForeignRow(database, kResourcesSql,
                           [&take](const engine::SqlRow& row) { return take({row[0], row[1]}); });
}

absl::Status ForEachReportRow(engine::SqlTransaction& database,
                              const std::function<absl::Status(const ReportRow&)>& take) {
  return ForEachForeignRow(database, kReportsSql,
                           [&take](const engine::SqlRow& row) { return take({row[0], row[1]}); });
}

absl::Status LockHyperFleetTables(engine::SqlTransaction& database) {
  RETURN_IF_ERROR(CheckTablesExist(database));
  ASSIGN_OR_RETURN(const auto newest_column,
                   database.Run("select attname::text from pg_attribute where attrelid = "
                                "'resources'::regclass and attname = 'tenancy'",
                                {}));
  if (newest_column.empty()) {
    return absl::FailedPreconditionError(
        "the table resources has no column tenancy; run `hyperfleet-api migrate`");
  }
  return database.Run("lock table resources, adapter_statuses in exclusive mode", {}).status();
}

absl::Status InsertHyperFleetRows(engine::SqlTransaction& database, HyperFleetTable table,
                                  const std::string& rows) {
  const std::string sql = absl::StrFormat(
      "insert into %1$s select * from jsonb_populate_recordset(null::%1$s, $1::text::jsonb)",
      kHyperFleetTables[table]);
  return database.Run(sql, {rows}).status();
}

}  // namespace api::importing
