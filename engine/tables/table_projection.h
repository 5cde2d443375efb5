// The projection of every stream that engine/table.h describes. It publishes a TableImage.

#pragma once

#include "engine/tables/table_image.h"

namespace engine::inline libhalo {

// Only a projection that loads or saves snapshots needs `build`, which is BuildId().
std::unique_ptr<Projection> MakeTableProjection(TableSpecPtr table, std::uint64_t build = 0);

}  // namespace engine::inline libhalo
