// The projection of every stream that engine/table.h describes. It publishes a TableImage.

#pragma once

#include "engine/store/table_image.h"

namespace engine::inline libhalo {

std::unique_ptr<Projection> MakeTableProjection(TableSpecPtr table);

}  // namespace engine::inline libhalo
