// The version barrier keeps older releases out of a store whose upgrade is finished
// (docs/reference/tables.md#the-version-barrier).
//
// One thread, on a connection. Calls block at most until the deadline.

#pragma once

#include <cstdint>

#include <absl/status/statusor.h>

#include "engine/postgres/incarnation.h"

namespace engine::inline halo::postgres {

// The statements of this file need our schema in the search path.
// Returns the statement that raises the barrier, or lifts it for a level below kLineageLevel.
Statement SetBarrierSql(std::uint32_t level);

// Fails with kFailedPrecondition and the remedy unless `found`, the result of CanSetBarrierSql,
// allows the role to require `level`.
Statement CanSetBarrierSql();
absl::Status CheckCanSetBarrier(const Result& found, std::uint32_t level);

// Does what Engine::RequireLevel says. For level 0 it only checks that it could.
absl::Status RequireLevelOn(const Source& source, std::uint32_t level);

}  // namespace engine::inline halo::postgres
