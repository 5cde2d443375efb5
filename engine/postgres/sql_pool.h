// Opens an SqlPool on the store's database.

#pragma once

#include "engine/postgres/postgres.h"
#include "engine/sql_pool.h"

namespace engine::inline halo::postgres {

// Blocks, and fails as Open does. If the store's schema lacks `required_table`, it fails with
// kFailedPrecondition and names options.application_name.
absl::StatusOr<std::unique_ptr<SqlPool>> OpenSqlPool(Options options,
                                                     const std::string& required_table);

}  // namespace engine::inline halo::postgres
