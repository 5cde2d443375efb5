// Reads the value of a flag that names a moment. Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "engine/base/clock.h"

namespace api::cli {

// Takes a time in RFC 3339, a date in UTC, or an age by this machine's clock. A date stands for its
// first moment, or with `ends_day` for its last.
std::optional<engine::Timestamp> ParseMoment(const std::string& text, bool ends_day = false);

// Fails with kInvalidArgument instead, and names the flag.
absl::StatusOr<engine::Timestamp> ReadTimeFlag(const std::string& flag, const std::string& text);

}  // namespace api::cli
