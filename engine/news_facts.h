// A writer needs to fold other replicas' rows only if they change what its commands read. It can
// fold the rest while the store writes its batch (docs/journal.md#folding-after-the-decision).

#pragma once

#include <optional>

#include "engine/footprint.h"
#include "engine/view.h"

namespace engine {

// Returns the facts that differ between `view` and `state`. It returns nothing unless there is
// news, every row of it is sound, and the projections know each row's facts. Never blocks.
std::optional<ChangedFacts> FactsOfNews(const View& view, const LockedState& state);

}  // namespace engine
