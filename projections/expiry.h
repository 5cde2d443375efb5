// Removes keys that have lapsed, so that compaction can remove their records.

#pragma once

#include "engine/write/command.h"

namespace projections {

inline constexpr std::size_t kExpiryBatch = 1000;

// Proposes up to kExpiryBatch tombstones, without an audit entry. An enrollment lapses a day after
// its token has expired, and the others at their `expires_at`.
engine::Proposal ProposeExpiry(engine::Timestamp now, const engine::DecideContext& context);

}  // namespace projections
