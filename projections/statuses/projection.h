// The fold of the stream `statuses`.

#pragma once

#include "projections/keyed/projection.h"
#include "projections/statuses/image.h"

namespace projections {

using StatusesProjection = KeyedProjection<StatusesImage>;

}  // namespace projections
