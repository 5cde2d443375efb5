// Opens another program's database. Blocks.

#pragma once

#include "engine/backend/sql.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// The transaction sees one snapshot, prints times in UTC, and fails where row security would hide a
// row. Unless it `writes`, it is read-only and works on a standby.
absl::StatusOr<std::unique_ptr<SqlTransaction>> BeginForeign(const Options& options, bool writes);

}  // namespace engine::postgres::inline libhalo
