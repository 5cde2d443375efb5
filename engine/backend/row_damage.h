// Finds and reports a row of the journal that is corrupt, or that belongs to another history.

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <absl/status/status.h>
#include <absl/strings/str_format.h>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// kDataLoss with the row's stream and position.
absl::Status Damage(const Record& row, std::string_view what);
absl::Status DamageAt(StreamId stream, Position position, std::string_view what);
absl::Status MissingFloorRow(StreamId stream, const Floor& floor);
// The same for the row at `missing`, in whose place the store has returned `next`.
absl::Status MissingRow(Position missing, const Record& next);
// Puts the stream's name in place of its number, if the message begins as those above do.
absl::Status WithStreamName(const Catalogue& catalogue, const absl::Status& status);

// An error can carry the position of the row to repair. Those of the functions above do.
absl::Status WithDamagedPosition(Position position, absl::Status status);
std::optional<Position> DamagedPositionOf(const absl::Status& status);

// Logs that the store has another row than `known` at its position, or none.
void ReportHistoryChange(const std::string& stream, const StreamCursor& known,
                         std::optional<Digest> stored, const Origin& origin);

}  // namespace engine::inline libhalo
