// Keeps the data of halo-shadow on Postgres. Both functions block.

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "api/shadow/store.h"
#include "engine/backend/sql_pool.h"

namespace api::shadow {

inline constexpr char kPairsTable[] = "halo_shadow_pairs";

// Each result is one worker. It adopts only jobs with the same scope and key id.
absl::StatusOr<std::unique_ptr<ShadowStore>> OpenPostgresStore(
    std::unique_ptr<engine::SqlPool> database, const std::string& scope, const std::string& key_id);

// Gives every pair to `take`, by time and then id. It reads about 4 MiB at a time, and holds no
// transaction while `take` runs.
absl::Status ExportPairs(engine::SqlPool& database,
                         const std::function<absl::Status(std::string_view row)>& take);

}  // namespace api::shadow
