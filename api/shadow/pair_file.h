// Writes the files of a worker without a database. Only their owner can read them. Every call
// blocks, and its change is durable when it returns. One thread at a time may use a path.

#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "engine/base/clock.h"

namespace api::shadow {

// Creates the file if it is missing, so it may be rotated. After a failure it is as it was. Empty
// `text` only makes sure that the file can be written.
absl::Status AppendLines(const std::string& path, std::string_view text);
absl::Status RenameDurably(const std::string& from, const std::string& to);

// Returns those of `ids` that have a pair in the file. It also removes a last row that a crash cut
// short.
absl::StatusOr<std::set<std::string>> RecoverPairs(const std::string& path,
                                                   const std::set<std::string>& ids);

// A row without a readable time is never older.
bool IsRowOlder(const std::string& row, engine::Timestamp time);
// Removes the older rows by way of the file `scratch`, and returns their number.
absl::StatusOr<std::int64_t> PrunePairs(const std::string& path, const std::string& scratch,
                                        engine::Timestamp before);

}  // namespace api::shadow
