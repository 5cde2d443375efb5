// Says which writes the differences between two histories stand for. Never blocks.

#pragma once

#include <vector>

#include "api/control/recovery/comparison.h"

namespace api::recovery {

using projections::LostWrite;

// Returns the writes that only the kept state has, except those on which the store's history has a
// later decision. A denial may be in force all the same; ProposeAgain tells. A removal is
// uncertain unless the kept state is proven to have had what it lacks.
std::vector<LostWrite> FindLostWrites(const Comparison& comparison);

}  // namespace api::recovery
