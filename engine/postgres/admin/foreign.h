// Opens another program's database. Blocks.

#pragma once

#include "engine/backend/sql.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// The transaction sees one snapshot, prints times in UTC, and fails where row security would hide a
// row. Unless it `writes`, it is read-only and works on a standby.
absl::StatusOr<std::unique_ptr<SqlTransaction>> BeginForeign(const Options& options, bool writes);

// Waits until no other transaction with this name is under way. It then works as one that writes,
// but each statement sees what has committed before it.
absl::StatusOr<std::unique_ptr<SqlTransaction>> BeginForeignInTurn(const Options& options,
                                                                   const std::string& name);

}  // namespace engine::postgres::inline libhalo
