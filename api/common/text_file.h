// Reads text files that people write: configuration, tokens, keys. Thread-safe.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

namespace api {

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

// Returns the whole file without a byte-order mark. UTF-16 that has a mark, as Windows tools write
// it, is converted to UTF-8; all other bytes are kept. `path` may be a pipe. Blocks. Fails with
// kNotFound, naming the cause.
absl::StatusOr<std::string> ReadTextFile(const std::string& path);

// Returns that text without the white space around it. Also fails with kInvalidArgument and the
// message `if_empty` if nothing is left, unless that is null.
absl::StatusOr<std::string> ReadSecretFile(
    const std::string& path, const char* if_empty = "must be a file that is not empty");

// Returns a suffix for the error message about a YAML text, which names the first line that is
// indented with a tab. Empty if there is no such line. Never blocks.
std::string TabHint(std::string_view yaml);

}  // namespace api
