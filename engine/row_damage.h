// Finds and reports a corrupt row of the journal.

#pragma once

#include <string_view>

#include <absl/status/status.h>
#include <absl/strings/str_format.h>

#include "engine/journal.h"

namespace engine {

// kDataLoss with the row's stream and position.
inline absl::Status Damage(const Record& row, std::string_view what) {
  return absl::DataLossError(
      absl::StrFormat("stream %d position %d: %s", Raw(row.stream), Raw(row.position), what));
}

// Fails with Damage unless `row` is sound and is the next one after the row at `before`.
absl::Status CheckFollows(const Record& row, Position before, Digest digest);

}  // namespace engine
