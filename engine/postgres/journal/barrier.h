// The version barrier keeps earlier releases out of a program's store
// (docs/reference/tables.md#the-version-barrier).
//
// One thread, on a connection. Calls block at most until the deadline.

#pragma once

#include <absl/status/statusor.h>

#include "engine/postgres/pool/incarnation.h"

namespace engine::postgres::inline libhalo {

// The rows of these migrations hold the two barriers, in their min_binary_schema.
inline constexpr int kBarrierSchema = 8;
inline constexpr int kRetirementSchema = 10;

// Returns false if `applied`, the result of Statements::applied, shows the barrier raised already.
// Fails as a write does.
absl::StatusOr<bool> RaiseBarrierOn(const Source& source, const Result& applied, int schema);

}  // namespace engine::postgres::inline libhalo
