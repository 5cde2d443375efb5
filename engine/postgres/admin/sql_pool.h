// Opens an SqlPool on the store's database.

#pragma once

#include "engine/backend/sql_pool.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// Blocks, and fails as Open does.
absl::StatusOr<std::unique_ptr<SqlPool>> OpenSqlPool(Options options);

}  // namespace engine::postgres::inline libhalo
