// Reads the tables of another program's database. One thread; calls block.

#pragma once

#include "api/import/import.h"
#include "engine/backend/sql.h"

namespace api::importing {

absl::StatusOr<bool> HasForeignTable(engine::SqlTransaction& database, const std::string& table);
// `rows` is SQL: a table, perhaps with a condition.
absl::StatusOr<std::int64_t> CountForeignRows(engine::SqlTransaction& database,
                                              const std::string& rows);
// Holds only a page of the rows in memory. `take` must not call this again.
absl::Status ForEachForeignRow(engine::SqlTransaction& database, const std::string& query,
                               const std::function<absl::Status(const engine::SqlRow&)>& take);
// Returns a source that fails with kFailedPrecondition if another program is connected to
// `database` before or after `source` reads it. `database` must outlive it.
Source WhileUnused(engine::SqlTransaction& database, Source source);

}  // namespace api::importing
