// Keeps the data of halo-shadow on Postgres. Both functions block, and fail as Open does.

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "engine/postgres/postgres.h"
#include "engine/shadow_store.h"

namespace engine::postgres {

// Each result is one worker. It adopts only jobs with the same scope and key id.
absl::StatusOr<std::unique_ptr<ShadowStore>> OpenShadowStore(const Options& options,
                                                             const std::string& scope,
                                                             const std::string& key_id);

// Gives every pair to `take`, by time and then id. It reads about 4 MiB at a time, and holds no
// transaction while `take` runs.
absl::Status ExportShadowPairs(const Options& options,
                               const std::function<absl::Status(std::string_view row)>& take);

}  // namespace engine::postgres
