// Reads and fills the five tables of a HyperFleet database. Rows travel as JSON, with a member for
// each column. One thread; calls block.

#pragma once

#include <array>
#include <functional>
#include <map>

#include "engine/backend/sql.h"

namespace api::importing {

// They are in the order in which they can be filled.
enum HyperFleetTable { kResourceRows, kLabelRows, kConditionRows, kReferenceRows, kReportRows };
inline constexpr std::array<const char*, 5> kHyperFleetTables = {
    "resources", "resource_labels", "resource_conditions", "resource_references",
    "adapter_statuses"};
using TableCounts = std::array<std::uint64_t, kHyperFleetTables.size()>;

absl::StatusOr<bool> HasHyperFleetResources(engine::SqlTransaction& database);
// Fails with kFailedPrecondition if a table is missing.
absl::StatusOr<TableCounts> CountHyperFleetRows(engine::SqlTransaction& database);
// Counts the rows of the tables beside those five, apart from the ledger of migrations and Halo's
// own. A table that the role may not read has -1.
absl::StatusOr<std::map<std::string, std::int64_t>> CountOtherTables(
    engine::SqlTransaction& database);

// `row` lacks the columns whose content users choose, so that those can be parsed by themselves.
struct ResourceRow {
  // It also has `labels`, `conditions`, `references`, `owner_exists` and `lost_target`.
  const std::string& row;
  const std::string& spec;
};
struct ReportRow {
  const std::string& row;
  const std::string& data;
};
absl::Status ForEachResourceRow(engine::SqlTransaction& database,
                                const std::function<absl::Status(const ResourceRow&)>& take);
// It leaves out the reports whose resource is gone.
absl::Status ForEachReportRow(engine::SqlTransaction& database,
                              const std::function<absl::Status(const ReportRow&)>& take);

// Keeps all other writers out until the transaction ends.
absl::Status LockHyperFleetTables(engine::SqlTransaction& database);
// `rows` is a JSON array.
absl::Status InsertHyperFleetRows(engine::SqlTransaction& database, HyperFleetTable table,
                                  const std::string& rows);

}  // namespace api::importing
