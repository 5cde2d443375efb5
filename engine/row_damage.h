// Finds and reports a corrupt row of the journal.

#pragma once

#include <optional>
#include <string_view>

#include <absl/status/status.h>
#include <absl/strings/str_format.h>

#include "engine/journal.h"

namespace engine::inline libhalo {

// kDataLoss with the row's stream and position.
absl::Status Damage(const Record& row, std::string_view what);
// The same for the row at `missing`, in whose place the store has returned `next`.
absl::Status MissingRow(Position missing, const Record& next);

// An error can carry the position of the row to repair. Those of the two functions above do.
absl::Status WithDamagedPosition(Position position, absl::Status status);
std::optional<Position> DamagedPositionOf(const absl::Status& status);

// Fails with Damage unless `row` is sound and is the next one after the row at `before`.
absl::Status CheckFollows(const Record& row, Position before, Digest digest);

}  // namespace engine::inline libhalo
