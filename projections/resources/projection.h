// The fold of the stream `resources`.

#pragma once

#include "projections/keyed/projection.h"
#include "projections/resources/image.h"

namespace projections {

using ResourcesProjection = KeyedProjection<ResourcesImage>;

}  // namespace projections
