// The error for a corrupt row of the journal.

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

}  // namespace engine
