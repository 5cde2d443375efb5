// What record types this build can read, as one number that grows with each set of new ones.
//
// Each replica tells its level in its heartbeat (engine/heartbeat.h). Whoever writes a record type
// that was added after level 1 asks first whether every replica that is alive can read it:
//
//   if (store.feature_level() >= schemas::kRecoveryLevel) { ... }
//
// The types of a new stream need no level, because an older replica does not follow that stream.
//
// An older replica can come back at any time. What would end the way back therefore waits for
// `halo upgrade finish`, and asks `store.finished_level()`.

#pragma once

#include <cstdint>

#include "engine/lineage.h"

namespace schemas {

// Removals by retention, a cut audit and erasure.
inline constexpr std::uint32_t kRecoveryLevel = 2;
// Renewals of reports. They need a finished upgrade.
inline constexpr std::uint32_t kRenewalLevel = 3;
// Kinds in the journal need a finished upgrade too, because an older replica would ignore them.
inline constexpr std::uint32_t kKindsLevel = 3;

inline constexpr std::uint32_t kFeatureLevel = engine::kLineageLevel;

}  // namespace schemas
